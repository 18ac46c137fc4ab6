MEMORY {
  BOOT2 : ORIGIN = 0x10000000, LENGTH = 0x100
  FLASH : ORIGIN = 0x10000100, LENGTH = 1M
  /* An overflow at the bottom of RAM faults. This is enough for P-256, while RSA needs 72K, and so a connection less. */
  STACK : ORIGIN = 0x20000000, LENGTH = 40K
  RAM : ORIGIN = ORIGIN(STACK) + LENGTH(STACK), LENGTH = 264K - LENGTH(STACK)
}
_stack_start = ORIGIN(RAM);
_stack_end = ORIGIN(STACK);
