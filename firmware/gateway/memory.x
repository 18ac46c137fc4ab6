/* The linker finds this file before that of the board. It has all of the board's RAM, so that the settings can ask for more. */
MEMORY
{
  FLASH : ORIGIN = 0x00000000, LENGTH = 512K
  /* The stack is at the bottom of RAM, so an overflow faults instead of overwriting data. RSA needs most of it. */
  STACK : ORIGIN = 0x20000000, LENGTH = 72K
  RAM : ORIGIN = ORIGIN(STACK) + LENGTH(STACK), LENGTH = 4M - LENGTH(STACK)
}

_stack_start = ORIGIN(STACK) + LENGTH(STACK);
_stack_end = ORIGIN(STACK);
