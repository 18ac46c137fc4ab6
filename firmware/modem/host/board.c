/*
 * The board on a POSIX system. Standard input and output are the serial line, and standard error is the log.
 *
 *   device FLASH_FILE [write|erase|confirm COUNT]
 *
 * With the last two arguments, the program stalls before that write of a word or erase of a page, so that the bench can
 * tear it. With `confirm`, it counts the writes from the first command on.
 *
 * The input has two bytes for each byte from the modem: a delay, and then the byte. The byte arrives no earlier than
 * that number of seconds after the program's last output. The clock skips such a delay, so it takes no real time.
 */

#define _POSIX_C_SOURCE 200809L

#include "board.h"
#include "serial.h"

#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

static int flash_file;
static const char *stall_operation = "";
static long operations_left;
static uint64_t skipped_ms, written_at;

static void require(bool condition, const char *failure) {
    if (!condition) {
        fprintf(stderr, "error: %s\n", failure);
        board_halt();
    }
}

int main(int argc, char **argv) {
    require(argc == 2 || argc == 4, "the arguments are FLASH_FILE [write|erase|confirm COUNT]");
    flash_file = open(argv[1], O_RDWR);
    require(flash_file >= 0, "cannot open the file of the flash");
    if (argc == 4) {
        stall_operation = argv[2];
        operations_left = atol(argv[3]);
    }
    app_run();
}

static void begin(const char *operation, uint32_t offset, uint32_t unit, uint32_t word) {
    require(offset % unit == 0 && offset < BOARD_STORE_SIZE, "a flash access is misaligned or out of range");
    if (strcmp(operation, stall_operation) == 0 && --operations_left == 0) {
        fprintf(stderr, "stalled %" PRIu32 " %" PRIu32 "\n", offset, word);
        for (;;) {
            pause();
        }
    }
}

static void save(uint32_t offset, const void *bytes, size_t size) {
    require(pwrite(flash_file, bytes, size, offset) == (ssize_t)size, "cannot write the file of the flash");
}

uint32_t board_read_word(uint32_t offset) {
    uint32_t word;
    begin("read", offset, BOARD_WORD_SIZE, 0);
    require(pread(flash_file, &word, sizeof word, offset) == sizeof word, "cannot read the file of the flash");
    return word;
}

void board_write_word(uint32_t offset, uint32_t word) {
    require(board_read_word(offset) == UINT32_MAX, "a flash word is written twice without an erase");
    begin("write", offset, BOARD_WORD_SIZE, word);
    save(offset, &word, sizeof word);
}

void board_erase_page(uint32_t offset) {
    uint8_t page[BOARD_PAGE_SIZE];
    begin("erase", offset, BOARD_PAGE_SIZE, 0);
    save(offset, memset(page, 0xff, sizeof page), sizeof page);
}

void board_sleep(uint32_t ms) {
    const struct timespec time = {.tv_sec = ms / 1000, .tv_nsec = ms % 1000 * 1000000L};
    nanosleep(&time, NULL);
}

void board_log(const char *line) {
    const bool is_command = strstr(line, "obeyed ") == line || strstr(line, "skipped ") == line;
    if (is_command && strcmp(stall_operation, "confirm") == 0) {
        stall_operation = "write";
    }
    fputs(line, stderr);
}

void board_halt(void) {
    exit(EXIT_FAILURE);
}

static uint64_t monotonic_ms(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return (uint64_t)time.tv_sec * 1000 + (uint64_t)time.tv_nsec / 1000000;
}

uint64_t serial_now(void) {
    static uint64_t start;
    if (start == 0) {
        start = monotonic_ms();
    }
    return monotonic_ms() - start + skipped_ms;
}

bool serial_write(const uint8_t *bytes, size_t size) {
    written_at = serial_now();
    return write(STDOUT_FILENO, bytes, size) == (ssize_t)size;
}

static uint64_t time_until(uint64_t time) {
    const uint64_t now = serial_now();
    return time > now ? time - now : 0;
}

int serial_read(uint64_t deadline) {
    static int next = -1;
    static uint64_t arrival;
    if (next < 0) {
        struct pollfd line = {.fd = STDIN_FILENO, .events = POLLIN};
        uint8_t pair[2];
        if (poll(&line, 1, (int)time_until(deadline)) != 1) {
            return -1;
        }
        require(read(STDIN_FILENO, pair, sizeof pair) == sizeof pair, "the serial line has ended");
        arrival = written_at + 1000u * pair[0];
        next = pair[1];
    }
    skipped_ms += time_until(arrival < deadline ? arrival : deadline);
    if (serial_now() < arrival) {
        return -1;
    }
    const int byte = next;
    next = -1;
    return byte;
}
