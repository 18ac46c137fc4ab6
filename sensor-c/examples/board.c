/* A board on a POSIX host. Its flash is the file sensor.flash in the current directory, and its modem is a socket
 * without TLS. */
#define _POSIX_C_SOURCE 200809L

#include "board.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <netdb.h>
#include <poll.h>
#include <stdio.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

/* The region that is reserved for the store. On a chip, take its start and its size from the linker script or the
 * partition table, so that it cannot overlap the firmware. The callbacks add the start to each offset. */
enum { FLASH_PAGE = 4096, STORE_START = 0, STORE_SIZE = 4 * FLASH_PAGE };

/* Returns the file of the flash, or -1. The bytes of a new file are zeros, so this flash erases to zero. */
static int flash_file(void) {
    static int file = -1;
    if (file < 0 && (file = open("sensor.flash", O_RDWR | O_CREAT, 0600)) >= 0 && lseek(file, 0, SEEK_END) == 0 &&
        ftruncate(file, STORE_START + STORE_SIZE) != 0) {
        close(file);
        file = -1;
    }
    return file;
}

static int read_flash(void *context, uint32_t offset, uint8_t *buffer, size_t size) {
    (void)context;
    return pread(flash_file(), buffer, size, STORE_START + (off_t)offset) != (ssize_t)size;
}

static int write_flash(void *context, uint32_t offset, const uint8_t *bytes, size_t size) {
    (void)context;
    return pwrite(flash_file(), bytes, size, STORE_START + (off_t)offset) != (ssize_t)size || fsync(flash_file()) != 0;
}

static int erase_flash(void *context, uint32_t offset, uint32_t size) {
    static const uint8_t blank[FLASH_PAGE];
    for (uint32_t done = 0; done < size; done += FLASH_PAGE) {
        if (write_flash(context, offset + done, blank, FLASH_PAGE) != 0) {
            return -1;
        }
    }
    return 0;
}

const kafka_sensor_flash board_flash = {
    .size = STORE_SIZE,
    .page_size = FLASH_PAGE,
    .word_size = 1,
    .read = read_flash,
    .write = write_flash,
    .erase = erase_flash,
};

static int line = -1;

/* Returns true if the socket gets ready for `events` in time. */
static bool wait_for(short events, uint32_t timeout_ms) {
    struct pollfd wanted = {.fd = line, .events = events};
    return poll(&wanted, 1, timeout_ms > INT_MAX ? INT_MAX : (int)timeout_ms) > 0;
}

static void close_line(void *context) {
    (void)context;
    if (line >= 0) {
        close(line);
    }
    line = -1;
}

static bool connect_to(const struct addrinfo *address, uint32_t timeout_ms) {
    int error = 0;
    socklen_t size = sizeof error;
    line = socket(address->ai_family, address->ai_socktype, address->ai_protocol);
    return line >= 0 && fcntl(line, F_SETFL, O_NONBLOCK) == 0 &&
           (connect(line, address->ai_addr, address->ai_addrlen) == 0 || errno == EINPROGRESS) &&
           wait_for(POLLOUT, timeout_ms) && getsockopt(line, SOL_SOCKET, SO_ERROR, &error, &size) == 0 && error == 0;
}

/* This can take longer than `timeout_ms`, since getaddrinfo() has no timeout, and each address gets the whole time. */
static int connect_line(void *context, const char *host, uint16_t port, uint32_t timeout_ms) {
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
    struct addrinfo *addresses;
    char service[6];
    snprintf(service, sizeof service, "%u", (unsigned)port);
    if (getaddrinfo(host, service, &hints, &addresses) != 0) {
        return -1;
    }
    for (const struct addrinfo *next = addresses; next != NULL && !connect_to(next, timeout_ms); next = next->ai_next) {
        close_line(context);
    }
    freeaddrinfo(addresses);
    return line >= 0 ? 0 : -1;
}

static int write_line(void *context, const uint8_t *bytes, size_t size, uint32_t timeout_ms) {
    (void)context;
    return wait_for(POLLOUT, timeout_ms) ? (int)send(line, bytes, size, MSG_NOSIGNAL) : -1;
}

static int read_line(void *context, uint8_t *buffer, size_t size, uint32_t timeout_ms) {
    (void)context;
    if (!wait_for(POLLIN, timeout_ms)) {
        return 0;
    }
    const ssize_t count = recv(line, buffer, size, 0);
    return count > 0 ? (int)count : -1;
}

static void sleep_ms(void *context, uint32_t ms) {
    (void)context;
    nanosleep(&(struct timespec){.tv_sec = (time_t)(ms / 1000), .tv_nsec = (long)(ms % 1000) * 1000000}, NULL);
}

static int64_t read_clock(clockid_t clock) {
    struct timespec time = {0};
    clock_gettime(clock, &time);
    return (int64_t)time.tv_sec * 1000 + time.tv_nsec / 1000000;
}

static uint32_t now_ms(void *context) {
    (void)context;
    return (uint32_t)read_clock(CLOCK_MONOTONIC);
}

static int64_t unix_ms(void *context) {
    (void)context;
    return read_clock(CLOCK_REALTIME);
}

const kafka_sensor_modem board_modem = {
    .connect = connect_line,
    .write = write_line,
    .read = read_line,
    .close = close_line,
    .sleep = sleep_ms,
    .now_ms = now_ms,
    .unix_ms = unix_ms,
};
