MEMORY
{
  BOOT2 : ORIGIN = 0x10000000, LENGTH = 0x100
  /* The program cannot grow into the stores, which have the rest of the 2 MB. See build.rs. */
  FLASH : ORIGIN = 0x10000100, LENGTH = STORE_START - 0x100
  /* The stack is at the bottom of RAM, so an overflow faults instead of overwriting data. */
  STACK : ORIGIN = 0x20000000, LENGTH = STACK_SIZE
  RAM : ORIGIN = ORIGIN(STACK) + LENGTH(STACK), LENGTH = 264K - LENGTH(STACK)
}

_stack_start = ORIGIN(STACK) + LENGTH(STACK);
_stack_end = ORIGIN(STACK);
