/*
 * One TLS connection through a Quectel BG95, in buffer access mode. It has run only against an imitation.
 *
 * The driver assumes nothing about the modem's state at its start or after a failure. So the microcontroller may reset
 * at any moment while the modem keeps running. A call may exceed its timeout by about two seconds, since it finishes
 * the command that it has begun.
 *
 * The modem gets 150 s to connect and 50 s for each send or fetch of data, unless the call's timeout ends earlier.
 *
 * The BG95's own manuals were not available, so the driver and the imitation follow Quectel's manuals for the BG96:
 * - SSL AT Commands Manual 1.0: QSSLCFG, QSSLOPEN, QSSLSEND, QSSLRECV (1,500 bytes), QSSLCLOSE, +QSSLURC and the error
 *   codes. It gives both 1,460 and 1,500 bytes as the limit of a send.
 * - TCP/IP AT Commands Manual 1.0: QICSGP, QIACT (150 s), QIDEACT (40 s), pdpdeact, and a new context after five
 *   failures.
 * - AT Commands Manual 2.2: ATE, IFC, CEREG, CGREG, RDY, and the response time of 300 ms.
 *
 * They also follow drivers that run on real modems:
 * - Zephyr's drivers for the BG9x set the APN before they wait for the network.
 * - FreeRTOS's port for the BG96 routes unsolicited result codes to the UART with QURCCFG, and allows the same times
 *   for connecting and for data.
 *
 * The settings "sni" and "checkhost" are in none of the manuals, but open-source drivers for Quectel's modems use them.
 * If the modem rejects one, the driver does not connect.
 *
 * The driver also assumes that a send with a length ends only after that number of bytes, that the modem discards input
 * during a slow command, and that received data stays readable after "closed". It assumes that the modem takes an APN
 * as soon as it takes commands and uses it in the current search, and that RDY reaches the UART without QURCCFG.
 */

#ifndef BG95_H
#define BG95_H

#include "at.h"

/* The result of bg95_read() and bg95_write() once the connection has ended. */
enum { BG95_ENDED = -1 };

/* The state of the driver. Set `apn` and `ca_file`, and leave the other fields zero. */
typedef struct bg95 {
    /* The access point of the SIM card's operator. */
    const char *apn;
    /* The file in the modem with the certificate of the brokers' CA. */
    const char *ca_file;

    /* The code with which the last connection failed to open, such as 565 for DNS, or 0. It is meant for a log. */
    int32_t open_error;

    at_reader reader;
    /* The modem takes commands, and its next result code belongs to the next command. */
    bool is_synchronized;
    /* The PDP context is active. */
    bool is_attached;
    /* The connection is open at both ends. */
    bool is_connected;
    /* The modem may hold received data. */
    bool is_readable;
    /* The number of connections in a row that have failed to open. */
    uint8_t failures;
} bg95;

/*
 * Sets the APN, waits for the network and activates the PDP context, unless that is active. Returns `true` on success.
 *
 * bg95_connect() does this too, but a search for the network can take minutes. If this fails for that long, switch the
 * modem off and on.
 */
bool bg95_attach(bg95 *self, uint32_t timeout_ms);

/* Opens the connection, and has the modem verify the certificate's chain, dates and name. Returns `true` on success. */
bool bg95_connect(bg95 *self, const char *host, uint16_t port, uint32_t timeout_ms);

/* Returns the number of bytes read, 0 if none have arrived in time, or BG95_ENDED. `size` is not 0. */
int bg95_read(bg95 *self, uint8_t *buffer, size_t size, uint32_t timeout_ms);

/* Returns the number of bytes that the modem has taken, or BG95_ENDED. `size` is not 0. */
int bg95_write_within(bg95 *self, const uint8_t *bytes, size_t size, uint32_t timeout_ms);

/* Calls bg95_write_within() with the whole allowance of 50 s. */
int bg95_write(bg95 *self, const uint8_t *bytes, size_t size);

/* Closes the connection. Call it after each bg95_connect(), also after one that has failed. It takes up to 5 seconds.
 */
void bg95_close(bg95 *self);

#endif
