/* The store's flash, through the non-volatile memory controller. */

#include "board.h"
#include "nrf51.h"

#define NVMC_READY REGISTER(0x4001e400)
#define NVMC_CONFIG REGISTER(0x4001e504)
#define NVMC_ERASEPAGE REGISTER(0x4001e508)

enum { READ_ONLY, WRITE, ERASE };

/* image.ld defines this. */
extern volatile uint32_t store[];

static void set_mode(uint32_t mode) {
    while (!NVMC_READY) {
    }
    NVMC_CONFIG = mode;
}

uint32_t board_read_word(uint32_t offset) {
    return store[offset / BOARD_WORD_SIZE];
}

void board_write_word(uint32_t offset, uint32_t word) {
    set_mode(WRITE);
    store[offset / BOARD_WORD_SIZE] = word;
    set_mode(READ_ONLY);
}

void board_erase_page(uint32_t offset) {
    set_mode(ERASE);
    NVMC_ERASEPAGE = (uintptr_t)store + offset;
    set_mode(READ_ONLY);
}
