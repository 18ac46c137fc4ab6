/* What the files of the image share. The machine is QEMU's mps2-an386. */

#ifndef MACHINE_H
#define MACHINE_H

#include <stdbool.h>
#include <stdint.h>

#define REGISTER(address) (*(volatile uint32_t *)(address))

/* The bit of the receive interrupt of UART 0 in the registers of the NVIC. */
enum { UART_INTERRUPT = 1 << 0 };

/* Sleeps until the UART has a byte, or the clock has advanced by `ms`. */
void machine_await_byte(uint32_t ms);

/* Opens the log and the file of the flash. */
void semihosting_open(void);

/* Splits QEMU's command line for the image into up to `capacity` words, and returns their number. */
int semihosting_arguments(char **argv, int capacity);

/* Clears the UART's interrupt, so that the next byte raises it again. Returns `true` if a byte is waiting. */
bool modem_acknowledge_interrupt(void);

#endif
