/* The serial line to the modem and a clock. The board implements these functions for the driver. */

#ifndef SERIAL_H
#define SERIAL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Returns the milliseconds since the start. */
uint64_t serial_now(void);

/* Sends `size` bytes. Returns `false` if the modem does not take them. */
bool serial_write(const uint8_t *bytes, size_t size);

/*
 * Returns the next byte, or -1 if none has arrived when serial_now() reaches `deadline`.
 *
 * The modem also sends while the program does not read. So the line needs RTS and CTS, or an interrupt with a buffer.
 */
int serial_read(uint64_t deadline);

#endif
