/* The sizes of a small Cortex-M4. QEMU's board has more. */
MEMORY
{
    FLASH (rx) : ORIGIN = 0x00000000, LENGTH = 512K
    /* The stack is at the bottom of RAM, so an overflow faults instead of overwriting data. */
    STACK (rw) : ORIGIN = 0x20000000, LENGTH = 24K
    RAM (rw) : ORIGIN = 0x20006000, LENGTH = 40K
}

ENTRY(reset)
stack_bottom = ORIGIN(STACK);
stack_top = ORIGIN(STACK) + LENGTH(STACK);

/* There is no heap, and no symbol `end` from which newlib could grow one. */
SECTIONS
{
    .text : { LONG(stack_top) KEEP(*(.vectors)) *(.text .text.* .rodata .rodata.*) } > FLASH
    .ARM.exidx : { *(.ARM.exidx .ARM.exidx.*) } > FLASH
    .data : ALIGN(8) { data_start = .; *(.data .data.*) data_end = .; } > RAM AT > FLASH
    .bss (NOLOAD) : ALIGN(8) { bss_start = .; *(.bss .bss.* COMMON) bss_end = .; } > RAM
    data_image = LOADADDR(.data);
}
