/* What the application needs from its board, besides driver/serial.h. nrf51/ and host/ implement both. */

#ifndef BOARD_H
#define BOARD_H

#include <stdint.h>

/* The flash of the store, which erases to 0xff. nrf51/image.ld reserves it. */
enum { BOARD_STORE_SIZE = 8 * 1024, BOARD_PAGE_SIZE = 1024, BOARD_WORD_SIZE = 4 };

/* These take offsets within the store, and return when the flash is ready again. */
uint32_t board_read_word(uint32_t offset);
void board_write_word(uint32_t offset, uint32_t word);
void board_erase_page(uint32_t offset);

void board_sleep(uint32_t ms);

/* Writes a line, which includes its line feed, to the log in one piece. */
void board_log(const char *line);

/* Ends the program after an error from which it cannot recover. */
__attribute__((noreturn)) void board_halt(void);

/* The application, which the board calls when it is ready. */
__attribute__((noreturn)) void app_run(void);

#endif
