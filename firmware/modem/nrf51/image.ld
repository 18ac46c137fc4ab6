/* The memory of a small Cortex-M0: 74 KB of flash and 8 KB of RAM. QEMU's nRF51 has more. */
MEMORY
{
    FLASH (rx) : ORIGIN = 0x00000000, LENGTH = 56K
    STORE (r) : ORIGIN = 0x0000e000, LENGTH = 8K
    /* A store must never move, so the image continues after it. */
    CONSTANTS (r) : ORIGIN = 0x00010000, LENGTH = 10K
    /* The stack is at the bottom of RAM, so an overflow faults instead of overwriting data. */
    STACK (rw) : ORIGIN = 0x20000000, LENGTH = 4608
    RAM (rw) : ORIGIN = 0x20001200, LENGTH = 8K - 4608
}

ENTRY(reset)
store = ORIGIN(STORE);
stack_bottom = ORIGIN(STACK);
stack_top = ORIGIN(STACK) + LENGTH(STACK);

/* There is no heap, and no symbol `end` from which newlib could grow one. */
SECTIONS
{
    /* The code is larger than the region before the store, so the modem's driver follows the store too. */
    .driver : { *driver/*.c.*(.text .text.*) *serial.c.*(.text .text.*) } > CONSTANTS
    .text : { LONG(stack_top) KEEP(*(.vectors)) *(.text .text.*) } > FLASH
    .rodata : { *(.rodata .rodata.*) } > CONSTANTS
    .data : ALIGN(8) { data_start = .; *(.data .data.*) data_end = .; } > RAM AT > CONSTANTS
    .bss (NOLOAD) : ALIGN(8) { bss_start = .; *(.bss .bss.* COMMON) bss_end = .; } > RAM
    data_image = LOADADDR(.data);
    /* Nothing unwinds. */
    /DISCARD/ : { *(.ARM.exidx .ARM.exidx.* .ARM.extab .ARM.extab.*) }
}
