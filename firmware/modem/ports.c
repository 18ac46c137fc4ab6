#include "ports.h"

#include "bg95.h"
#include "board.h"
#include "serial.h"

#include <string.h>

static int flash_read(void *context, uint32_t offset, uint8_t *buffer, size_t size) {
    (void)context;
    for (uint32_t at = 0; at < size; at += BOARD_WORD_SIZE) {
        const uint32_t word = board_read_word(offset + at);
        memcpy(buffer + at, &word, sizeof word);
    }
    return 0;
}

static int flash_write(void *context, uint32_t offset, const uint8_t *bytes, size_t size) {
    (void)context;
    for (uint32_t at = 0; at < size; at += BOARD_WORD_SIZE) {
        uint32_t word;
        memcpy(&word, bytes + at, sizeof word);
        board_write_word(offset + at, word);
        /* The controller reports no errors, so only reading shows a worn word. */
        if (board_read_word(offset + at) != word) {
            return -1;
        }
    }
    return 0;
}

static int flash_erase(void *context, uint32_t offset, uint32_t size) {
    (void)context;
    for (uint32_t at = 0; at < size; at += BOARD_PAGE_SIZE) {
        board_erase_page(offset + at);
    }
    return 0;
}

const kafka_sensor_flash flash_port = {.size = BOARD_STORE_SIZE,
                                       .page_size = BOARD_PAGE_SIZE,
                                       .word_size = BOARD_WORD_SIZE,
                                       .read = flash_read,
                                       .write = flash_write,
                                       .erase = flash_erase};

static int modem_connect(void *context, const char *host, uint16_t port, uint32_t timeout_ms) {
    return bg95_connect(context, host, port, timeout_ms) ? 0 : -1;
}

static int modem_write(void *context, const uint8_t *bytes, size_t size, uint32_t timeout_ms) {
    return bg95_write_within(context, bytes, size, timeout_ms);
}

static int modem_read(void *context, uint8_t *buffer, size_t size, uint32_t timeout_ms) {
    return bg95_read(context, buffer, size, timeout_ms);
}

static void modem_close(void *context) {
    bg95_close(context);
}

static void modem_sleep(void *context, uint32_t ms) {
    (void)context;
    board_sleep(ms);
}

static uint32_t modem_now(void *context) {
    (void)context;
    return (uint32_t)serial_now();
}

static bg95 modem = {.apn = APN, .ca_file = "ca.pem"};

const kafka_sensor_modem modem_port = {.context = &modem,
                                       .connect = modem_connect,
                                       .write = modem_write,
                                       .read = modem_read,
                                       .close = modem_close,
                                       .sleep = modem_sleep,
                                       .now_ms = modem_now};
