/* The sizes of a mid-range microcontroller. The board has more. */
MEMORY
{
  FLASH : ORIGIN = 0x00000000, LENGTH = 512K
  /* The stack is at the bottom of RAM, so an overflow faults instead of overwriting data. */
  STACK : ORIGIN = 0x20000000, LENGTH = 72K
  RAM : ORIGIN = 0x20012000, LENGTH = 88K
}

_stack_start = ORIGIN(STACK) + LENGTH(STACK);
_stack_end = ORIGIN(STACK);
