/* What the device needs from its platform. host.c and qemu/ implement it. */

#ifndef BOARD_H
#define BOARD_H

#include <kafka_edge.h>

/* Returns the connection to the brokers. */
kafka_edge_transport board_transport(void);

/* Sets the credentials that go with the transport, if there are any. */
void board_authenticate(kafka_edge *kafka);

/* A kafka_edge_clock. */
uint64_t board_clock(void);

/* Sleeps for up to `ms`, or until the transport can continue. */
void board_wait(uint32_t ms);

/* Sleeps for about a millisecond. */
void board_pause(void);

/* Read and write the file `flash`, which outlasts a power cut. They return `false` after a failure. */
bool board_read(uint32_t offset, uint8_t *buffer, size_t size);
bool board_write(uint32_t offset, const uint8_t *bytes, size_t size);

/* Writes to the log in one piece, without buffering. */
void board_print(const char *text, size_t size);

/* Ends the program. */
__attribute__((noreturn)) void board_exit(int status);

#endif
