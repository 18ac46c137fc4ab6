/* The UART and the clock. The clock is TIMER0, since QEMU lacks the RTC, which would need less power. */

#include "serial.h"

#include "board.h"
#include "nrf51.h"

#define CLOCK_HFCLKSTART REGISTER(0x40000000)
#define CLOCK_HFCLKSTARTED REGISTER(0x40000100)

#define UART_STARTRX REGISTER(0x40002000)
#define UART_STARTTX REGISTER(0x40002008)
#define UART_RXDRDY REGISTER(0x40002108)
#define UART_TXDRDY REGISTER(0x4000211c)
#define UART_INTENSET REGISTER(0x40002304)
#define UART_INTENCLR REGISTER(0x40002308)
#define UART_ENABLE REGISTER(0x40002500)
#define UART_PSELRTS REGISTER(0x40002508)
#define UART_PSELTXD REGISTER(0x4000250c)
#define UART_PSELCTS REGISTER(0x40002510)
#define UART_PSELRXD REGISTER(0x40002514)
#define UART_RXD REGISTER(0x40002518)
#define UART_TXD REGISTER(0x4000251c)
#define UART_BAUDRATE REGISTER(0x40002524)
#define UART_CONFIG REGISTER(0x4000256c)

#define TIMER_START REGISTER(0x40008000)
#define TIMER_CAPTURE1 REGISTER(0x40008044)
#define TIMER_COMPARE0 REGISTER(0x40008140)
#define TIMER_INTENSET REGISTER(0x40008304)
#define TIMER_BITMODE REGISTER(0x40008508)
#define TIMER_PRESCALER REGISTER(0x40008510)
#define TIMER_CC0 REGISTER(0x40008540)
#define TIMER_CC1 REGISTER(0x40008544)

#define GPIO_OUTSET REGISTER(0x50000508)
#define GPIO_PIN_CNF(pin) REGISTER(0x50000700 + 4 * (pin))

#define NVIC_ISER REGISTER(0xe000e100)
#define NVIC_ICPR REGISTER(0xe000e280)

enum { PIN_RTS = 8, PIN_TXD = 9, PIN_CTS = 10, PIN_RXD = 11 };
enum { UART_IRQ = 1 << 2, TIMER_IRQ = 1 << 8 };
enum { ON_RXDRDY = 1 << 2, ON_TXDRDY = 1 << 7, ON_COMPARE0 = 1 << 16 };

/* The time for which the modem may hold back a byte with CTS. */
enum { WRITE_MS = 1000 };

static uint64_t now_ms;
/* The timer's microseconds at `now_ms`. They wrap after 71 minutes, so nap() is much shorter. */
static uint32_t now_ticks;

void serial_start(void) {
    enum { INPUT = 0, OUTPUT = 3, BITS_32 = 3, MHZ_1 = 4, BAUD_115200 = 0x01d7e000, FLOW_CONTROL = 1, ENABLED = 4 };
    /* The internal oscillator is too inexact for a UART. */
    CLOCK_HFCLKSTART = 1;
    while (!CLOCK_HFCLKSTARTED) {
    }

    TIMER_BITMODE = BITS_32;
    TIMER_PRESCALER = MHZ_1;
    TIMER_INTENSET = ON_COMPARE0;
    TIMER_START = 1;

    GPIO_OUTSET = 1 << PIN_TXD | 1 << PIN_RTS;
    GPIO_PIN_CNF(PIN_TXD) = OUTPUT;
    GPIO_PIN_CNF(PIN_RTS) = OUTPUT;
    GPIO_PIN_CNF(PIN_RXD) = INPUT;
    GPIO_PIN_CNF(PIN_CTS) = INPUT;
    UART_PSELTXD = PIN_TXD;
    UART_PSELRTS = PIN_RTS;
    UART_PSELRXD = PIN_RXD;
    UART_PSELCTS = PIN_CTS;
    UART_BAUDRATE = BAUD_115200;
    UART_CONFIG = FLOW_CONTROL;
    UART_ENABLE = ENABLED;
    UART_STARTTX = 1;
    UART_STARTRX = 1;

    NVIC_ISER = UART_IRQ | TIMER_IRQ;
}

uint64_t serial_now(void) {
    TIMER_CAPTURE1 = 1;
    const uint32_t elapsed_ms = (TIMER_CC1 - now_ticks) / 1000;
    now_ticks += 1000 * elapsed_ms;
    return now_ms += elapsed_ms;
}

/* Sleeps until one of the UART's `events` or the deadline, for a minute at most. Returns `false` after the deadline. */
static bool nap(uint32_t events, uint64_t deadline) {
    const uint64_t now = serial_now();
    if (now >= deadline) {
        return false;
    }
    const uint32_t ms = deadline - now < 60000 ? (uint32_t)(deadline - now) : 60000;
    TIMER_CC0 = now_ticks + 1000 * ms;
    TIMER_COMPARE0 = 0;
    NVIC_ICPR = UART_IRQ | TIMER_IRQ;
    UART_INTENSET = events;
    /* The timer may have passed the value before it was set. */
    if (serial_now() < now + ms) {
        __asm__ volatile("wfi");
    }
    UART_INTENCLR = events;
    return true;
}

bool serial_write(const uint8_t *bytes, size_t size) {
    const uint64_t deadline = serial_now() + WRITE_MS;
    for (size_t i = 0; i < size; i++) {
        UART_TXDRDY = 0;
        UART_TXD = bytes[i];
        while (!UART_TXDRDY) {
            if (!nap(ON_TXDRDY, deadline)) {
                return false;
            }
        }
    }
    return true;
}

int serial_read(uint64_t deadline) {
    while (!UART_RXDRDY) {
        if (!nap(ON_RXDRDY, deadline)) {
            return -1;
        }
    }
    /* Reading RXD raises the event again if another byte waits. */
    UART_RXDRDY = 0;
    return (int)(UART_RXD & 0xff);
}

void board_sleep(uint32_t ms) {
    for (const uint64_t deadline = serial_now() + ms; nap(0, deadline);) {
    }
}
