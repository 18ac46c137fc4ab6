/* Chance, and the moments at which a power cut does the most harm. */

#ifndef POWER_H
#define POWER_H

#include <stdint.h>

/* Seeds power_random(). */
void power_seed(uint32_t seed);

/* Returns the next pseudorandom number. */
uint32_t power_random(void);

/*
 * Makes the device stall until its power is cut, when it passes `moment` for the `count`th time. A random cut would
 * rarely hit a moment so short.
 */
void power_stall_at(const char *moment, uint32_t count);

/* Marks a moment: "flight", "write" or "erase". */
void power_pass(const char *moment);

#endif
