/**
 * @file
 * A transport for kafka_edge.h over BSD sockets, as POSIX systems, lwIP and Zephyr have them. platforms.md
 * tells what each of them needs.
 *
 * Only the look-up of a host name blocks. The transport allocates nothing itself, but getaddrinfo() and the network
 * stack may.
 *
 * If a name has several addresses, the transport tries them in turn. It also moves on to the next one after a
 * connection that has received nothing, or that the peer has ended.
 *
 * lwIP defines close() and send() as macros. In a file that includes its headers, call the members of a transport as
 * `(transport.close)(context)`.
 *
 * The transport does not use Zephyr's TLS sockets, whose connect() can block for the whole handshake.
 */

#ifndef KAFKA_EDGE_SOCKET_H
#define KAFKA_EDGE_SOCKET_H

#include "kafka_edge.h"

#ifdef __cplusplus
extern "C" {
#endif

/** The state of the transport. All fields but `error` are private. */
typedef struct kafka_edge_socket {
    /** The `errno` of the last failure, or 0, for logs. */
    int error;
    int fd;
    short events;
    bool is_suspect;
    uint8_t misses;
    void *addresses;
    unsigned address_count;
    unsigned first_address;
    unsigned failed_addresses;
} kafka_edge_socket;

/**
 * Initializes `socket`, and returns its transport. For NULL, returns one that kafka_edge_init() refuses.
 *
 * Ownership: The client uses `socket` until kafka_edge_close(). It must not move, and needs no release.
 * Threads: Any, while no client uses `socket`.
 */
kafka_edge_transport kafka_edge_socket_transport(kafka_edge_socket *socket);

/**
 * Sleeps until the client can continue with the socket, or for at most `wait_ms` from kafka_edge_process(). A signal
 * can end it earlier. It also serves with TLS on top of the socket.
 *
 * Ownership: `socket` is borrowed.
 * Threads: One at a time, with the calls to the socket's client.
 */
void kafka_edge_socket_wait(const kafka_edge_socket *socket, uint32_t wait_ms);

/**
 * For a program with a poll() loop of its own: returns the descriptor to wait for, and sets `*events` to POLLIN or
 * POLLOUT. Returns -1, which poll() ignores, if there is none. Ask again after each kafka_edge_process().
 *
 * Ownership: Both pointers are borrowed. The descriptor stays the transport's.
 * Threads: One at a time, with the calls to the socket's client.
 */
int kafka_edge_socket_descriptor(const kafka_edge_socket *socket, short *events);

/**
 * A kafka_edge_clock for the same platforms. With KAFKA_EDGE_LWIP, it is sys_now(), which overflows after 49 days.
 *
 * Ownership: Nothing changes hands.
 * Threads: Any, at any time.
 */
uint64_t kafka_edge_socket_clock(void);

#ifdef __cplusplus
}
#endif

#endif
