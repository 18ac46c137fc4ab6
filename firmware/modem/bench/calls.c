/*
 * An application for host/board.c that connects, writes and reads once, and logs how far it has come. Each of these
 * calls gets the timeout in the environment variable TIMEOUT_MS. DriverTest.java runs it.
 */

#include "bg95.h"
#include "board.h"
#include "ports.h"

#include <stdlib.h>

enum { ATTACH_MS = 10000 };

static const char *call(const kafka_sensor_modem *modem, uint32_t timeout_ms) {
    /* The size, the key of ApiVersions, version 0, a correlation ID and an empty client ID. */
    static const uint8_t request[] = {0, 0, 0, 10, 0, 18, 0, 0, 0, 0, 0, 1, 0, 0};
    uint8_t response[4];
    if (!bg95_attach(modem->context, ATTACH_MS)) {
        return "offline: attach\n";
    }
    if (modem->connect(modem->context, "localhost", PORT, timeout_ms) != 0) {
        return "offline: connect\n";
    }
    if (modem->write(modem->context, request, sizeof request, timeout_ms) <= 0) {
        return "offline: write\n";
    }
    if (modem->read(modem->context, response, sizeof response, timeout_ms) <= 0) {
        return "offline: read\n";
    }
    return "done: all calls\n";
}

void app_run(void) {
    const char *timeout = getenv("TIMEOUT_MS");
    board_log(timeout == NULL ? "error: TIMEOUT_MS is not set\n" : call(&modem_port, (uint32_t)atol(timeout)));
    for (;;) {
        board_sleep(1000);
    }
}
