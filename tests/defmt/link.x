/* The image has no static variables, so RAM holds only the stack. */
SECTIONS
{
  .text 0 : { LONG(0x20010000) LONG(start | 1) *(.text .text.* .rodata .rodata.*) }
  /DISCARD/ : { *(.ARM.exidx .ARM.exidx.*) }
}
