/* The vector table, the start, and the log. The only UART belongs to the modem, so the log goes to the debugger. */

#include "board.h"
#include "nrf51.h"

#include <string.h>

/* image.ld defines these. */
extern uint8_t data_start[], data_end[], data_image[], bss_start[], bss_end[];

void reset(void);

void reset(void) {
    /* Interrupts only end WFI, so they need no handlers. */
    __asm__ volatile("cpsid i");
    memcpy(data_start, data_image, (uintptr_t)data_end - (uintptr_t)data_start);
    memset(bss_start, 0, (uintptr_t)bss_end - (uintptr_t)bss_start);
    serial_start();
    app_run();
}

/* After a stack overflow, the processor cannot enter this handler, and locks up. */
static void fault(void) {
    board_log("error: the processor has faulted\n");
    board_halt();
}

/* The handlers of Reset, NMI and HardFault. */
__attribute__((section(".vectors"), used)) static void (*const vectors[])(void) = {reset, fault, fault};

/* Calls the debugger through Arm semihosting. Without a debugger, this faults. */
static void semihost(uintptr_t operation, uintptr_t argument) {
    register uintptr_t r0 __asm__("r0") = operation;
    register uintptr_t r1 __asm__("r1") = argument;
    __asm__ volatile("bkpt 0xab" : "+r"(r0) : "r"(r1) : "memory");
}

void board_log(const char *line) {
    enum { SYS_WRITE0 = 4 };
    semihost(SYS_WRITE0, (uintptr_t)line);
}

void board_halt(void) {
    enum { SYS_EXIT = 0x18, RUN_TIME_ERROR = 0x20023 };
    for (;;) {
        semihost(SYS_EXIT, RUN_TIME_ERROR);
    }
}
