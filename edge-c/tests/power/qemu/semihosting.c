/* The log, the file of the flash, the arguments and the exit, through Arm semihosting. */

#include "machine.h"

#include "../board.h"
#include "../text.h"

#include <string.h>

enum { SYS_OPEN = 1, SYS_WRITE = 5, SYS_READ = 6, SYS_SEEK = 0xa, SYS_GET_CMDLINE = 0x15, SYS_EXIT_EXTENDED = 0x20 };

static uintptr_t log_file, flash_file;

static uintptr_t call(uintptr_t operation, uintptr_t first, uintptr_t second, uintptr_t third) {
    uintptr_t parameters[] = {first, second, third};
    register uintptr_t r0 __asm__("r0") = operation;
    register uintptr_t *r1 __asm__("r1") = parameters;
    __asm__ volatile("bkpt 0xab" : "+r"(r0) : "r"(r1) : "memory");
    return r0;
}

void semihosting_open(void) {
    enum { MODE_UPDATE = 3, MODE_WRITE = 4 };
    log_file = call(SYS_OPEN, (uintptr_t) ":tt", MODE_WRITE, strlen(":tt"));
    flash_file = call(SYS_OPEN, (uintptr_t) "flash", MODE_UPDATE, strlen("flash"));
    if (flash_file == UINTPTR_MAX) {
        fail("cannot open the file of the flash");
    }
}

int semihosting_arguments(char **argv, int capacity) {
    static char line[160];
    int argc = 0;
    if (call(SYS_GET_CMDLINE, (uintptr_t)line, sizeof line, 0) != 0) {
        fail("the command line is too long");
    }
    for (char *rest = line; rest != NULL && argc < capacity;) {
        argv[argc++] = rest;
        if ((rest = strchr(rest, ' ')) != NULL) {
            *rest++ = '\0';
        }
    }
    return argc;
}

bool board_read(uint32_t offset, uint8_t *buffer, size_t size) {
    return call(SYS_SEEK, flash_file, offset, 0) == 0 && call(SYS_READ, flash_file, (uintptr_t)buffer, size) == 0;
}

bool board_write(uint32_t offset, const uint8_t *bytes, size_t size) {
    return call(SYS_SEEK, flash_file, offset, 0) == 0 && call(SYS_WRITE, flash_file, (uintptr_t)bytes, size) == 0;
}

void board_print(const char *line, size_t size) {
    if (call(SYS_WRITE, log_file, (uintptr_t)line, size) != 0) {
        board_exit(1);
    }
}

void board_exit(int status) {
    enum { APPLICATION_EXIT = 0x20026 };
    for (;;) {
        call(SYS_EXIT_EXTENDED, APPLICATION_EXIT, (uintptr_t)status, 0);
    }
}
