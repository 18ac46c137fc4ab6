/* The startup code, the stack, the clock and sleep. */

#include "machine.h"

#include "../board.h"
#include "../device.h"
#include "../text.h"

#include <string.h>

#define SYSTICK_CONTROL REGISTER(0xe000e010)
#define SYSTICK_RELOAD REGISTER(0xe000e014)
#define NVIC_ENABLE REGISTER(0xe000e100)
#define NVIC_DISABLE REGISTER(0xe000e180)
#define INTERRUPT_CONTROL REGISTER(0xe000ed04)
#define FAULT_STATUS REGISTER(0xe000ed28)
#define COPROCESSOR_ACCESS REGISTER(0xe000ed88)
#define MPU_CONTROL REGISTER(0xe000ed94)
#define MPU_REGION_BASE REGISTER(0xe000ed9c)
#define MPU_REGION_ATTRIBUTES REGISTER(0xe000eda0)
#define FPGA_COUNTER REGISTER(0x40028018)
#define FPGA_PRESCALE REGISTER(0x4002801c)

enum { CYCLES_PER_MS = 25000, STACK_PAINT = 0x5a5aa5a5 };

/* From image.ld. */
extern uint32_t stack_bottom[], stack_top[];
extern char data_image[], data_start[], data_end[], bss_start[], bss_end[];

void reset(void);

/* After a stack overflow, this faults again, and QEMU ends because the processor locks up. */
static void fault(void) {
    log_number("fault", FAULT_STATUS);
    board_exit(1);
}

/* Reset, NMI and HardFault. Other faults escalate, and interrupts stay masked: they only end a WFI. */
__attribute__((section(".vectors"), used)) static void (*const vectors[])(void) = {reset, fault, fault};

/* Forbids the 256 MB below the stack, since QEMU would ignore writes there. Paints the unused part of the stack. */
static void guard_stack(void) {
    enum { SIZE_LOG2 = 28, ENABLE = 1, ALSO_IN_FAULTS = 2, DEFAULT_MAP_ELSEWHERE = 4 };
    MPU_REGION_BASE = (uintptr_t)stack_bottom - (1 << SIZE_LOG2);
    MPU_REGION_ATTRIBUTES = (SIZE_LOG2 - 1) << 1 | ENABLE;
    MPU_CONTROL = DEFAULT_MAP_ELSEWHERE | ALSO_IN_FAULTS | ENABLE;
    uint32_t *in_use;
    __asm__ volatile("mov %0, sp" : "=r"(in_use));
    for (volatile uint32_t *word = stack_bottom; word < in_use; word++) {
        *word = STACK_PAINT;
    }
}

/* Logs the high-water mark of the stack if it has risen. */
static void report_stack(void) {
    static const volatile uint32_t *deepest = stack_top;
    const volatile uint32_t *word = stack_bottom;
    while (word < deepest && *word == STACK_PAINT) {
        word++;
    }
    if (word < deepest) {
        deepest = word;
        log_number("stack", (uintptr_t)stack_top - (uintptr_t)deepest);
    }
}

static void start_clock(void) {
    enum { ENABLE = 1, INTERRUPT = 2, PROCESSOR_CLOCK = 4 };
    FPGA_PRESCALE = CYCLES_PER_MS - 1;
    SYSTICK_RELOAD = CYCLES_PER_MS - 1;
    SYSTICK_CONTROL = PROCESSOR_CLOCK | INTERRUPT | ENABLE;
}

/* Not inlined, since its prologue may use the FPU. */
__attribute__((noinline)) static void run(void) {
    char *argv[8];
    memcpy(data_start, data_image, (uintptr_t)data_end - (uintptr_t)data_start);
    memset(bss_start, 0, (uintptr_t)bss_end - (uintptr_t)bss_start);
    guard_stack();
    start_clock();
    semihosting_open();
    device_run(semihosting_arguments(argv, 8), argv);
    report_stack();
}

void reset(void) {
    enum { FULL_ACCESS_TO_FPU = 0xf << 20 };
    COPROCESSOR_ACCESS = FULL_ACCESS_TO_FPU;
    __asm__ volatile("cpsid i; dsb; isb" ::: "memory");
    run();
    board_exit(0);
}

uint64_t board_clock(void) {
    return FPGA_COUNTER;
}

/* Sleeps until the next tick or enabled interrupt. */
static void sleep_once(void) {
    enum { CLEAR_SYSTICK = 1 << 25 };
    INTERRUPT_CONTROL = CLEAR_SYSTICK;
    __asm__ volatile("dsb; wfi" ::: "memory");
}

void machine_await_byte(uint32_t ms) {
    const uint32_t start = FPGA_COUNTER;
    NVIC_ENABLE = UART_INTERRUPT;
    while (FPGA_COUNTER - start < ms && !modem_acknowledge_interrupt()) {
        sleep_once();
    }
    NVIC_DISABLE = UART_INTERRUPT;
}

void board_wait(uint32_t ms) {
    report_stack();
    machine_await_byte(ms);
}

void board_pause(void) {
    sleep_once();
}
