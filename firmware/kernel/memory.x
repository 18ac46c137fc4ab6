ENTRY(entry32)

SECTIONS
{
  . = 1M;
  image_start = .;
  .note : { KEEP(*(.note.pvh)) }
  /* 32-bit code has its own section, so that it can be disassembled as such. */
  .boot : { *(.boot) }
  .text : { *(.text .text.*) }
  .rodata : { *(.rodata .rodata.*) }
  .data : { *(.data .data.*) *(.got) }
  .bss : { *(.bss .bss.*) }

  .stacks (NOLOAD) : ALIGN(4K)
  {
    /* Exception handlers need a stack that still works after an overflow. */
    . += 4K;
    fault_stack_top = .;
    /* This page is not mapped. */
    stack_guard = .;
    . += 4K;
    stack_bottom = .;
    . += 16K;
    stack_top = .;
  }
  image_end = .;

  /DISCARD/ : { *(.eh_frame .eh_frame_hdr .comment) }
}

ASSERT(image_end <= 2M, "boot.s has one page table, which maps 2 MiB")
