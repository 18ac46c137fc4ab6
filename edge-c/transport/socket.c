/* The transport over BSD sockets. Define KAFKA_EDGE_LWIP for lwIP outside of ESP-IDF. */

#ifndef _POSIX_C_SOURCE
#define _POSIX_C_SOURCE 200809L
#endif

#include "kafka_edge_socket.h"

#include <string.h>

#ifdef KAFKA_EDGE_LWIP
/* lwIP has its own O_NONBLOCK and may have its own errno, which must not mix with those of the C library. */
#include <lwip/netdb.h>
#include <lwip/sockets.h>
#include <lwip/sys.h>
#else
#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>
#ifdef ESP_PLATFORM
#include <sys/poll.h>
#else
#include <poll.h>
#endif
#endif

/* Without it, a write to a closed connection raises SIGPIPE. Systems that lack it have SO_NOSIGPIPE or no signals. */
#ifndef MSG_NOSIGNAL
#define MSG_NOSIGNAL 0
#endif

static int fail(kafka_edge_socket *self, int error) {
    self->error = error;
    switch (error) {
    case ECONNREFUSED:
        return KAFKA_EDGE_ERROR_CONNECTION_REFUSED;
    case ETIMEDOUT:
        return KAFKA_EDGE_ERROR_TIMED_OUT;
    case ECONNRESET:
    case ENOTCONN:
    case EPIPE:
        return KAFKA_EDGE_ERROR_DISCONNECTED;
    default:
        return KAFKA_EDGE_ERROR_UNREACHABLE;
    }
}

static void close_descriptor(kafka_edge_socket *self) {
    if (self->fd >= 0) {
        close(self->fd);
    }
    self->fd = -1;
    self->events = 0;
}

/* Ends an attempt to connect. The next one begins at the address after those that have failed. */
static void forget_addresses(kafka_edge_socket *self) {
    freeaddrinfo(self->addresses);
    self->addresses = NULL;
    self->first_address += self->failed_addresses;
}

static int resolve(kafka_edge_socket *self, const char *host, uint16_t port) {
    char digits[sizeof "65535"] = "", *service = &digits[sizeof digits - 1];
    struct addrinfo hints, *addresses = NULL;
    memset(&hints, 0, sizeof hints);
    hints.ai_family = AF_UNSPEC;
    hints.ai_socktype = SOCK_STREAM;
    /* snprintf() would cost a small program more flash than all of this file. */
    do {
        *--service = (char)('0' + port % 10);
        port /= 10;
    } while (port > 0);
    if (getaddrinfo(host, service, &hints, &addresses) != 0 || addresses == NULL) {
        return KAFKA_EDGE_ERROR_HOST_NOT_FOUND;
    }
    self->addresses = addresses;
    self->address_count = self->failed_addresses = 0;
    for (; addresses != NULL; addresses = addresses->ai_next) {
        self->address_count++;
    }
    return KAFKA_EDGE_OK;
}

static int begin_connect(kafka_edge_socket *self) {
    const int on = 1;
    const struct addrinfo *address = self->addresses;
    for (unsigned skip = (self->first_address + self->failed_addresses) % self->address_count; skip > 0; skip--) {
        address = address->ai_next;
    }
    self->fd = socket(address->ai_family, SOCK_STREAM, IPPROTO_TCP);
    if (self->fd < 0 || fcntl(self->fd, F_SETFL, O_NONBLOCK) < 0) {
        return fail(self, errno);
    }
    /* The connection also works without these. */
#ifdef FD_CLOEXEC
    (void)fcntl(self->fd, F_SETFD, FD_CLOEXEC);
#endif
#ifdef SO_NOSIGPIPE
    (void)setsockopt(self->fd, SOL_SOCKET, SO_NOSIGPIPE, &on, sizeof on);
#endif
    (void)setsockopt(self->fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    if (connect(self->fd, address->ai_addr, address->ai_addrlen) == 0) {
        return KAFKA_EDGE_OK;
    }
    return errno == EINPROGRESS || errno == EINTR ? KAFKA_EDGE_PENDING : fail(self, errno);
}

static int continue_connect(kafka_edge_socket *self) {
    struct pollfd watched = {.fd = self->fd, .events = POLLOUT};
    int error = 0;
    socklen_t size = sizeof error;
    if (poll(&watched, 1, 0) <= 0) {
        return KAFKA_EDGE_PENDING;
    }
    if (getsockopt(self->fd, SOL_SOCKET, SO_ERROR, &error, &size) < 0) {
        return fail(self, errno);
    }
    /* lwIP reports a refusal as the reset that it is on the wire. */
    return error == 0 ? KAFKA_EDGE_OK : fail(self, error == ECONNRESET ? ECONNREFUSED : error);
}

static int socket_open(void *context, const char *host, uint16_t port) {
    kafka_edge_socket *self = context;
    int result = self->addresses == NULL ? resolve(self, host, port) : KAFKA_EDGE_OK;
    if (result < 0) {
        return result;
    }
    while ((result = self->fd < 0 ? begin_connect(self) : continue_connect(self)) < 0) {
        close_descriptor(self);
        if (++self->failed_addresses == self->address_count) {
            break;
        }
    }
    self->events = result == KAFKA_EDGE_PENDING ? POLLOUT : 0;
    self->is_suspect = result == KAFKA_EDGE_OK;
    if (result != KAFKA_EDGE_PENDING) {
        forget_addresses(self);
    }
    return result;
}

/* Turns the result of send() or recv() into that of a callback, and notes what to wait for. */
static int transferred(kafka_edge_socket *self, ssize_t count, short event) {
    /* Zephyr returns ENOBUFS while all of its packet buffers are in use. */
    const bool would_block =
        count < 0 && (errno == EAGAIN || errno == EWOULDBLOCK || errno == EINTR || errno == ENOBUFS);
    self->events = would_block ? event : 0;
    if (would_block) {
        return 0;
    }
    if (count <= 0 || event == POLLIN) {
        self->is_suspect = count <= 0;
    }
    if (count == 0) {
        return KAFKA_EDGE_ERROR_DISCONNECTED;
    }
    return count < 0 ? fail(self, errno) : (int)count;
}

static int socket_send(void *context, const uint8_t *bytes, size_t size) {
    kafka_edge_socket *self = context;
    return transferred(self, send(self->fd, bytes, size, MSG_NOSIGNAL), POLLOUT);
}

static int socket_receive(void *context, uint8_t *buffer, size_t size) {
    kafka_edge_socket *self = context;
    return transferred(self, recv(self->fd, buffer, size, 0), POLLIN);
}

static void socket_close(void *context) {
    kafka_edge_socket *self = context;
    close_descriptor(self);
    if (self->addresses != NULL) {
        /* The address has stayed silent, as an IPv6 address without a route can. */
        self->failed_addresses++;
        forget_addresses(self);
    } else if (self->is_suspect) {
        /* The address has accepted, and then closed or stayed silent, as a load balancer without a broker does. All
         * names share the position. So it stays at one miss in eight, at irregular distances: otherwise, two names that
         * fail in turn could each get the same address for ever. The factor is 256 divided by the golden ratio. */
        self->misses++;
        self->first_address += (uint8_t)(self->misses * 159) >= 32;
    }
    self->is_suspect = false;
}

kafka_edge_transport kafka_edge_socket_transport(kafka_edge_socket *self) {
    if (self == NULL) {
        return (kafka_edge_transport){0};
    }
    *self = (kafka_edge_socket){.fd = -1};
    return (kafka_edge_transport){
        .context = self, .open = socket_open, .send = socket_send, .receive = socket_receive, .close = socket_close};
}

int kafka_edge_socket_descriptor(const kafka_edge_socket *self, short *events) {
    if (self == NULL || events == NULL) {
        return -1;
    }
    *events = self->events;
    /* Without an event to wait for, poll() would still return at once for a connection that the broker has closed. */
    return self->events != 0 ? self->fd : -1;
}

void kafka_edge_socket_wait(const kafka_edge_socket *self, uint32_t wait_ms) {
    struct pollfd watched = {.fd = -1};
    /* Without a descriptor, the poll() of ESP-IDF would sleep until the next tick. */
    if (wait_ms == 0) {
        return;
    }
    watched.fd = kafka_edge_socket_descriptor(self, &watched.events);
    (void)poll(&watched, 1, (int)(wait_ms < KAFKA_EDGE_MAX_WAIT_MS ? wait_ms : KAFKA_EDGE_MAX_WAIT_MS));
}

uint64_t kafka_edge_socket_clock(void) {
#ifdef KAFKA_EDGE_LWIP
    return sys_now();
#else
    struct timespec now = {0};
    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
#endif
}
