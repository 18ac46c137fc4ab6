/*
 * A write only clears bits, and an erase only sets them. Both first change a random part of the bits, and the others
 * after a pause. A power cut in between leaves the bytes torn.
 */

#include "flash.h"

#include "board.h"
#include "power.h"
#include "text.h"

/* bench/Trial.java creates a file of this size. */
enum { FLASH_SIZE = 32768, PAGE = 4096, WORD = 4, MAX_TRANSFER = 64 };

static void check_range(uint32_t offset, size_t size, uint32_t unit, size_t max_size) {
    if (offset % unit != 0 || size % unit != 0 || size > max_size || offset > FLASH_SIZE - size) {
        fail("a flash access is misaligned, too long or out of range");
    }
}

static void load(uint32_t offset, uint8_t *buffer, size_t size) {
    if (!board_read(offset, buffer, size)) {
        fail("cannot read the file of the flash");
    }
}

static void save(uint32_t offset, const uint8_t *bytes, size_t size) {
    if (!board_write(offset, bytes, size)) {
        fail("cannot write the file of the flash");
    }
}

static int flash_read(void *context, uint32_t offset, uint8_t *buffer, size_t size) {
    (void)context;
    check_range(offset, size, WORD, MAX_TRANSFER);
    load(offset, buffer, size);
    return 0;
}

static int flash_write(void *context, uint32_t offset, const uint8_t *bytes, size_t size) {
    uint8_t cells[MAX_TRANSFER];
    (void)context;
    check_range(offset, size, WORD, MAX_TRANSFER);
    load(offset, cells, size);
    /* The bytes before this one are already complete. */
    const size_t torn = power_random() % (size + 1);
    for (size_t i = 0; i < size; i++) {
        if (cells[i] != 0xff) {
            fail("a flash word is written twice without an erase");
        }
        cells[i] &= (uint8_t)(bytes[i] | (i < torn ? 0 : power_random()));
    }
    save(offset, cells, size);
    power_pass("write");
    board_pause();
    save(offset, bytes, size);
    return 0;
}

static void set_bits(uint32_t offset, uint32_t size, bool all) {
    uint8_t cells[MAX_TRANSFER];
    for (uint32_t at = offset; at < offset + size; at += MAX_TRANSFER) {
        load(at, cells, sizeof cells);
        for (size_t i = 0; i < sizeof cells; i++) {
            cells[i] |= (uint8_t)(all ? 0xff : power_random());
        }
        save(at, cells, sizeof cells);
    }
}

static int flash_erase(void *context, uint32_t offset, uint32_t size) {
    (void)context;
    check_range(offset, size, PAGE, FLASH_SIZE);
    set_bits(offset, size, false);
    power_pass("erase");
    board_pause();
    set_bits(offset, size, true);
    return 0;
}

const kafka_edge_flash nor_flash = {.size = FLASH_SIZE,
                                    .page_size = PAGE,
                                    .word_size = WORD,
                                    .read = flash_read,
                                    .write = flash_write,
                                    .erase = flash_erase};
