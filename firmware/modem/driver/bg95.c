/* The driver uses PDP context 1, SSL context 0 and socket 0. */

#include "bg95.h"

#include "serial.h"

enum {
    /* The manual allows most commands 300 ms. The rest is for the serial line. */
    COMMAND_MS = 1000,
    PROBE_MS = 400,
    ACTIVATE_MS = 150000,
    DEACTIVATE_MS = 40000,
    OPEN_MS = 150000,
    /* The time for one send, or one fetch of received data. */
    DATA_MS = 50000,
    /* The time for which the modem may wait for the peer when it closes the socket. */
    CLOSE_S = 2,
    /* A pause of this length means that a response has ended. */
    QUIET_MS = 20,
    REGISTRATION_POLL_MS = 250,
    /* The modem takes 1,460 bytes at once. A lower limit shortens end_payload(). */
    MAX_SEND = 512,
    MAX_RECEIVE = 1500,
    /* The manual advises a new PDP context after this number of failures to open. */
    MAX_FAILURES = 5,
};

static uint64_t after(uint32_t ms) {
    return serial_now() + ms;
}

/* Returns the end of an allowance of `ms`, or the caller's `deadline` if that is earlier. */
static uint64_t within(uint64_t deadline, uint32_t ms) {
    const uint64_t end = after(ms);
    return end < deadline ? end : deadline;
}

/* Reads a line. Unsolicited result codes can come between any two lines, so they are all handled here. */
static bool read_line(bg95 *self, uint64_t deadline) {
    if (!at_read_line(&self->reader, deadline)) {
        return false;
    }
    if (at_begins(&self->reader, "+QSSLURC: \"recv\",0")) {
        self->is_readable = true;
    } else if (at_begins(&self->reader, "+QSSLURC: \"closed\",0")) {
        self->is_connected = false;
    } else if (at_begins(&self->reader, "+QIURC: \"pdpdeact\",1")) {
        self->is_connected = self->is_attached = false;
    } else if (at_begins(&self->reader, "RDY")) {
        /* The modem has restarted. */
        self->is_connected = self->is_attached = self->is_synchronized = self->is_readable = false;
    }
    return true;
}

/* Waits for a line that begins with `prefix`. Returns `false` at the deadline, or if the response ends without it. */
static bool await(bg95 *self, const char *prefix, uint64_t deadline) {
    while (self->is_synchronized && read_line(self, deadline)) {
        if (at_begins(&self->reader, prefix)) {
            return true;
        }
        if (at_is_final(&self->reader)) {
            return false;
        }
    }
    /* The response may still come, and must not be taken for that of a later command. */
    self->is_synchronized = false;
    return false;
}

static bool await_ok(bg95 *self) {
    return await(self, "OK", after(COMMAND_MS));
}

static bool run(bg95 *self, const char *command) {
    return at_send("%s", command) && await_ok(self);
}

/* Returns the parameter at `index` of the response's line with `prefix`, or -1. */
static int32_t query(bg95 *self, const char *command, const char *prefix, unsigned index) {
    if (!at_send("%s", command) || !await(self, prefix, after(COMMAND_MS))) {
        return -1;
    }
    const int32_t number = at_number(&self->reader, index);
    return await_ok(self) ? number : -1;
}

/*
 * Ends an AT+QSSLSEND that a reset has interrupted. The modem takes all input for the payload until it has the
 * announced length, and the manual names no way out. So the broker may get a request that ends with filler. It rejects
 * such a request, since a batch has a checksum. In command mode, the modem ignores input before "AT".
 */
static void end_payload(void) {
    static const uint8_t escape = 0x1b;
    for (size_t i = 0; i < MAX_SEND && serial_write(&escape, 1); i++) {
    }
}

static bool close_socket(bg95 *self) {
    self->is_connected = false;
    if (!at_send("AT+QSSLCLOSE=0,%u", (unsigned)CLOSE_S)) {
        self->is_synchronized = false;
    }
    /* The socket may not have been open, so ERROR is no failure. */
    (void)await(self, "OK", after(1000 * CLOSE_S + COMMAND_MS));
    self->is_readable = false;
    return self->is_synchronized;
}

/* Without this setting, the modem may report received data on a USB port. */
static bool route_notices(bg95 *self) {
    /* Firmware that lacks the setting may still report on the UART, so ERROR is no failure. */
    (void)run(self, "AT+QURCCFG=\"urcport\",\"uart1\"");
    return self->is_synchronized;
}

/* Brings the modem to command mode from the middle of any command, payload or response. */
static bool synchronize(bg95 *self, uint64_t deadline) {
    /* An unsolicited result code may get lost here. */
    self->is_attached = false;
    while (at_discard(&self->reader, QUIET_MS, deadline)) {
        /*
         * A plain "AT" would not do as the probe, since its OK looks like the late end of an earlier command. No
         * carriage return goes first, since the modem would then run the beginning of an interrupted command.
         */
        self->is_synchronized = true;
        if (at_send("AT+IFC?") && await(self, "+IFC:", after(PROBE_MS)) && await_ok(self) &&
            at_discard(&self->reader, QUIET_MS, deadline) && run(self, "ATE0") && run(self, "AT+IFC=2,2") &&
            route_notices(self)) {
            return true;
        }
        if (serial_now() >= deadline) {
            break;
        }
        if (!self->is_synchronized) {
            end_payload();
        }
    }
    self->is_synchronized = false;
    return false;
}

static bool is_registered(bg95 *self, const char *command, const char *prefix) {
    enum { HOME = 1, ROAMING = 5 };
    const int32_t state = query(self, command, prefix, 1);
    return state == HOME || state == ROAMING;
}

/* Waits for the registration with LTE or, on models that have it, with GPRS. */
static bool await_network(bg95 *self, uint64_t deadline) {
    while (!is_registered(self, "AT+CEREG?", "+CEREG:") &&
           !(self->is_synchronized && is_registered(self, "AT+CGREG?", "+CGREG:"))) {
        if (!self->is_synchronized || serial_now() >= deadline) {
            return false;
        }
        for (const uint64_t next = after(REGISTRATION_POLL_MS); read_line(self, next);) {
        }
    }
    return true;
}

/* A context that the network has ended must be deactivated too, and a reset may have hidden that end. */
static bool deactivate(bg95 *self, uint64_t deadline) {
    if (!at_send("AT+QIDEACT=1")) {
        return false;
    }
    /* There may be neither a context nor a network yet, so ERROR is no failure. */
    (void)await(self, "OK", within(deadline, DEACTIVATE_MS));
    return self->is_synchronized;
}

static bool activate(bg95 *self, uint64_t deadline) {
    if (self->failures < MAX_FAILURES && query(self, "AT+QIACT?", "+QIACT: 1,", 1) == 1) {
        return true;
    }
    self->failures = 0;
    /* Some SIMs register only once the APN is set. */
    return self->is_synchronized && deactivate(self, deadline) &&
           at_send("AT+QICSGP=1,1,\"%s\",\"\",\"\",0", self->apn) && await_ok(self) && await_network(self, deadline) &&
           at_send("AT+QIACT=1") && await(self, "OK", within(deadline, ACTIVATE_MS));
}

bool bg95_attach(bg95 *self, uint32_t timeout_ms) {
    const uint64_t deadline = after(timeout_ms);
    if (!at_is_quotable(self->apn)) {
        return false;
    }
    /* The modem may have reported a restart or the end of the context since the last call. */
    while (read_line(self, after(1)) && serial_now() < deadline) {
    }
    if (!self->is_synchronized && !(synchronize(self, deadline) && close_socket(self))) {
        return false;
    }
    if (!self->is_attached) {
        /* This is set first, so that read_line() can clear it. */
        self->is_attached = true;
        if (!activate(self, deadline)) {
            self->is_attached = self->is_synchronized = false;
        }
    }
    return self->is_attached;
}

/* The modem verifies nothing by default, and releases the SSL context with its last connection. */
static bool configure_tls(bg95 *self) {
    static const char *const settings[] = {
        "\"sslversion\",0,3",       /* TLS 1.2 */
        "\"ciphersuite\",0,0XFFFF", /* The broker chooses. */
        "\"seclevel\",0,1",         /* The modem verifies the chain, */
        "\"ignorelocaltime\",0,0",  /* its dates, */
        "\"checkhost\",0,1",        /* and the name. */
        "\"sni\",0,1",
    };
    for (size_t i = 0; i < sizeof settings / sizeof *settings; i++) {
        if (!at_send("AT+QSSLCFG=%s", settings[i]) || !await_ok(self)) {
            return false;
        }
    }
    return at_is_quotable(self->ca_file) && at_send("AT+QSSLCFG=\"cacert\",0,\"%s\"", self->ca_file) && await_ok(self);
}

bool bg95_connect(bg95 *self, const char *host, uint16_t port, uint32_t timeout_ms) {
    const uint64_t deadline = after(timeout_ms);
    self->open_error = 0;
    /* The name comes from the cluster's metadata. */
    if (!at_is_quotable(host) || !bg95_attach(self, timeout_ms)) {
        return false;
    }
    if (configure_tls(self) && at_send("AT+QSSLOPEN=1,0,0,\"%s\",%u,0", host, (unsigned)port) && await_ok(self) &&
        await(self, "+QSSLOPEN: 0,", within(deadline, OPEN_MS))) {
        self->open_error = at_number(&self->reader, 1);
        self->is_connected = self->open_error == 0;
    }
    if (self->is_connected) {
        self->failures = 0;
    } else {
        self->failures++;
        self->is_synchronized = false;
    }
    return self->is_connected;
}

/* Gives up the connection. The next one starts from a known state. */
static int fail(bg95 *self) {
    self->is_connected = self->is_readable = self->is_synchronized = false;
    return BG95_ENDED;
}

/* Fetches up to `size` bytes from the modem's buffer, and returns their number. */
static int receive(bg95 *self, uint8_t *buffer, size_t size, uint64_t deadline) {
    /* Giving up ends the connection, so a fetch just before the deadline still gets the time of a command. */
    const uint64_t end = within(deadline + COMMAND_MS, DATA_MS);
    self->is_readable = false;
    if (!at_send("AT+QSSLRECV=0,%u", (unsigned)size) || !await(self, "+QSSLRECV:", end)) {
        return fail(self);
    }
    const int32_t count = at_number(&self->reader, 0);
    if (count < 0 || (size_t)count > size || !at_read_data(buffer, (size_t)count, end) || !await_ok(self)) {
        return fail(self);
    }
    /* The modem announces data again only after its buffer has been empty. */
    self->is_readable |= count > 0;
    return (int)count;
}

int bg95_read(bg95 *self, uint8_t *buffer, size_t size, uint32_t timeout_ms) {
    const uint64_t deadline = after(timeout_ms);
    do {
        if (self->is_readable) {
            const int count = receive(self, buffer, size < MAX_RECEIVE ? size : MAX_RECEIVE, deadline);
            if (count != 0) {
                return count;
            }
        } else if (!self->is_connected) {
            return BG95_ENDED;
        } else {
            (void)read_line(self, deadline);
        }
    } while (serial_now() < deadline);
    return 0;
}

int bg95_write_within(bg95 *self, const uint8_t *bytes, size_t size, uint32_t timeout_ms) {
    const uint64_t deadline = after(timeout_ms);
    size = size < MAX_SEND ? size : MAX_SEND;
    /* SEND FAIL means that the modem's buffer is full. Requests are small, so the link has stalled. */
    if (!self->is_connected || !at_send("AT+QSSLSEND=0,%u", (unsigned)size) || !await(self, ">", after(COMMAND_MS)) ||
        !serial_write(bytes, size) || !await(self, "SEND OK", within(deadline, DATA_MS))) {
        return fail(self);
    }
    return (int)size;
}

int bg95_write(bg95 *self, const uint8_t *bytes, size_t size) {
    return bg95_write_within(self, bytes, size, DATA_MS);
}

void bg95_close(bg95 *self) {
    if (self->is_synchronized || synchronize(self, after(COMMAND_MS))) {
        (void)close_socket(self);
    }
}
