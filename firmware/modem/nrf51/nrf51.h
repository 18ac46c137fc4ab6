/* What the files of this board share. */

#ifndef NRF51_H
#define NRF51_H

#include <stdint.h>

#define REGISTER(address) (*(volatile uint32_t *)(address))

/* Starts the crystal, the timer and the UART. */
void serial_start(void);

#endif
