/* The linker finds this file before that of the board, which has a much larger stack for the built-in TLS. */
MEMORY
{
  FLASH : ORIGIN = 0x00000000, LENGTH = 512K
  /* The stack is at the bottom of RAM, so an overflow faults instead of overwriting data. */
  STACK : ORIGIN = 0x20000000, LENGTH = 16K
  RAM : ORIGIN = ORIGIN(STACK) + LENGTH(STACK), LENGTH = 112K
}

_stack_start = ORIGIN(STACK) + LENGTH(STACK);
_stack_end = ORIGIN(STACK);
