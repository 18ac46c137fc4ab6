/* The transport: a modem on UART 0. bench/Modem.java is the other end, and describes the protocol. */

#include "machine.h"

#include "../board.h"
#include "../text.h"

#define UART_DATA REGISTER(0x40004000)
#define UART_STATE REGISTER(0x40004004)
#define UART_CONTROL REGISTER(0x40004008)
#define UART_CLEAR_INTERRUPT REGISTER(0x4000400c)
#define UART_DIVISOR REGISTER(0x40004010)
#define NVIC_CLEAR_PENDING REGISTER(0xe000e280)

enum { TX = 1, RX = 2, RX_INTERRUPT = 8 };
enum { ESCAPE = 0xf5, DIAL = 'D', CONNECTED = 'C', ENDED = 'E', HANG_UP = 'H' };

/* Results of next_symbol() that are no data. */
enum { NOTHING = -1, SIGNAL = 0x100 };

static bool has_dialed, has_ended, is_escaped;
/* While the modem has not confirmed these, what arrives belongs to an earlier connection. */
static unsigned pending_hang_ups;

/* Blocks for the time of one byte at most. */
static void put(uint8_t byte) {
    while (UART_STATE & TX) {
    }
    UART_DATA = byte;
}

/* Returns the next byte of the current connection, SIGNAL plus a signal, or NOTHING. */
static int next_symbol(void) {
    while (UART_STATE & RX) {
        const uint8_t byte = (uint8_t)UART_DATA;
        const int symbol = is_escaped && byte != ESCAPE ? SIGNAL + byte : byte;
        is_escaped = !is_escaped && byte == ESCAPE;
        if (symbol == SIGNAL + HANG_UP) {
            pending_hang_ups--;
        } else if (!is_escaped && pending_hang_ups == 0) {
            return symbol;
        }
    }
    return NOTHING;
}

static int modem_open(void *context, const char *host, uint16_t port) {
    (void)context;
    if (!has_dialed) {
        text address = {0};
        text_add(&address, host);
        text_add(&address, ":");
        text_add_number(&address, port);
        put(ESCAPE);
        put(DIAL);
        for (size_t i = 0; i <= address.size; i++) {
            put((uint8_t)address.bytes[i]);
        }
        has_dialed = true;
    }
    switch (next_symbol()) {
    case NOTHING:
        return KAFKA_EDGE_PENDING;
    case SIGNAL + CONNECTED:
        return KAFKA_EDGE_OK;
    default:
        return KAFKA_EDGE_ERROR_UNREACHABLE;
    }
}

static int modem_send(void *context, const uint8_t *bytes, size_t size) {
    (void)context;
    for (size_t i = 0; i < size; i++) {
        if (bytes[i] == ESCAPE) {
            put(ESCAPE);
        }
        put(bytes[i]);
    }
    return (int)size;
}

static int modem_receive(void *context, uint8_t *buffer, size_t size) {
    size_t count = 0;
    (void)context;
    for (int symbol; !has_ended && count < size && (symbol = next_symbol()) != NOTHING;) {
        if (symbol == SIGNAL + ENDED) {
            has_ended = true;
        } else {
            buffer[count++] = (uint8_t)symbol;
        }
        /* The UART holds only one byte. Without this, each would take a call of kafka_edge_process(). */
        if (count < size) {
            machine_await_byte(1);
        }
    }
    return has_ended && count == 0 ? KAFKA_EDGE_ERROR_DISCONNECTED : (int)count;
}

static void modem_close(void *context) {
    (void)context;
    put(ESCAPE);
    put(HANG_UP);
    pending_hang_ups++;
    has_dialed = has_ended = false;
}

bool modem_acknowledge_interrupt(void) {
    UART_CLEAR_INTERRUPT = RX;
    NVIC_CLEAR_PENDING = UART_INTERRUPT;
    return UART_STATE & RX;
}

kafka_edge_transport board_transport(void) {
    UART_DIVISOR = 16;
    UART_CONTROL = TX | RX | RX_INTERRUPT;
    return (kafka_edge_transport){
        .open = modem_open, .send = modem_send, .receive = modem_receive, .close = modem_close};
}

void board_authenticate(kafka_edge *kafka) {
    (void)kafka;
}
