/* Tests the socket transport against listeners on loopback. */

#define _POSIX_C_SOURCE 200809L

#include "check.h"

#include <errno.h>
#include <fcntl.h>
#include <kafka_edge_socket.h>
#include <netdb.h>
#include <netinet/in.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

#define HOST "broker.test"
/* Only a failing test waits this long. */
#define PATIENCE_MS 10000

static kafka_edge_socket state;
static kafka_edge_transport transport;

/* The resolver. HOST has the addresses of these sockets, including their ports, and no other name has any. */

static struct sockaddr_in addresses[3];
static size_t address_count;
static int unreleased_lists;

int __wrap_getaddrinfo(const char *host, const char *service, const struct addrinfo *hints, struct addrinfo **result) {
    CHECK(strcmp(service, "9092") == 0 && hints->ai_socktype == SOCK_STREAM);
    if (strcmp(host, HOST) != 0) {
        return EAI_NONAME;
    }
    struct addrinfo *list = calloc(address_count, sizeof *list);
    CHECK(list != NULL);
    for (size_t i = 0; i < address_count; i++) {
        list[i] = (struct addrinfo){.ai_family = AF_INET,
                                    .ai_socktype = SOCK_STREAM,
                                    .ai_addr = (struct sockaddr *)&addresses[i],
                                    .ai_addrlen = sizeof addresses[i],
                                    .ai_next = i + 1 < address_count ? &list[i + 1] : NULL};
    }
    unreleased_lists++;
    *result = list;
    return 0;
}

void __wrap_freeaddrinfo(struct addrinfo *list) {
    unreleased_lists--;
    free(list);
}

/* Peers */

static int ports[3];

/* Gives HOST another address. The port stays bound, so that it refuses connections unless it listens. */
static int add_port(void) {
    struct sockaddr_in *address = &addresses[address_count];
    socklen_t size = sizeof *address;
    const int fd = socket(AF_INET, SOCK_STREAM, 0);
    *address = (struct sockaddr_in){.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    CHECK(fd >= 0 && bind(fd, (struct sockaddr *)address, size) == 0);
    CHECK_EQUAL(getsockname(fd, (struct sockaddr *)address, &size), 0);
    return ports[address_count++] = fd;
}

static int add_listener(void) {
    const int fd = add_port();
    CHECK_EQUAL(listen(fd, 16), 0);
    return fd;
}

static int accept_from(int listener) {
    struct pollfd watched = {.fd = listener, .events = POLLIN};
    CHECK_EQUAL(poll(&watched, 1, PATIENCE_MS), 1);
    const int fd = accept(listener, NULL, NULL);
    CHECK(fd >= 0);
    return fd;
}

/* The client's side */

static short awaited_events(void) {
    short events = 0;
    return kafka_edge_socket_descriptor(&state, &events) >= 0 ? events : 0;
}

/* Returns `true` if a program that polls the transport's descriptor wakes up within the time. */
static bool wakes_up(int wait_ms) {
    struct pollfd watched = {.fd = -1};
    watched.fd = kafka_edge_socket_descriptor(&state, &watched.events);
    return poll(&watched, 1, wait_ms) > 0;
}

static int open_host(const char *host) {
    int result;
    for (int rounds = 0; (result = transport.open(transport.context, host, 9092)) == KAFKA_EDGE_PENDING; rounds++) {
        CHECK(rounds < 10 && awaited_events() == POLLOUT && wakes_up(PATIENCE_MS));
    }
    return result;
}

/* Returns the peer's end of a new connection. */
static int connect_pair(void) {
    const int listener = add_listener();
    CHECK_EQUAL(open_host(HOST), KAFKA_EDGE_OK);
    return accept_from(listener);
}

static int receive(uint8_t *buffer, size_t size) {
    const int result = transport.receive(transport.context, buffer, size);
    if (result != 0) {
        return result;
    }
    CHECK(awaited_events() == POLLIN && wakes_up(PATIENCE_MS));
    return transport.receive(transport.context, buffer, size);
}

/* Tests */

static void unknown_name_is_not_found(void) {
    CHECK_EQUAL(open_host("other.test"), KAFKA_EDGE_ERROR_HOST_NOT_FOUND);
}

static void closed_port_refuses(void) {
    add_port();
    CHECK_EQUAL(open_host(HOST), KAFKA_EDGE_ERROR_CONNECTION_REFUSED);
    CHECK_EQUAL(state.error, ECONNREFUSED);
    CHECK(!wakes_up(0));
}

static void later_address_serves_if_the_first_fail(void) {
    add_port();
    add_port();
    close(connect_pair());
}

/* Connects to the listener, which sends `reply`. Then one side closes first. */
static void visit(int listener, const char *reply, bool peer_closes) {
    uint8_t buffer[8];
    CHECK_EQUAL(open_host(HOST), KAFKA_EDGE_OK);
    const int peer = accept_from(listener), size = (int)strlen(reply);
    if (size > 0) {
        CHECK_EQUAL(write(peer, reply, (size_t)size), size);
        CHECK_EQUAL(receive(buffer, sizeof buffer), size);
    }
    close(peer);
    if (peer_closes) {
        CHECK_EQUAL(receive(buffer, sizeof buffer), KAFKA_EDGE_ERROR_DISCONNECTED);
    }
    transport.close(transport.context);
}

static void address_that_accepts_and_does_not_serve_gives_way(void) {
    const int first = add_listener(), second = add_listener(), third = add_listener();
    visit(first, "", true);
    visit(second, "", false);
    visit(third, "alert", true);
    visit(first, "reply", false);
    visit(first, "reply", false);
}

static void failure_of_all_addresses_is_not_final(void) {
    const int first = add_port();
    add_port();
    CHECK_EQUAL(open_host(HOST), KAFKA_EDGE_ERROR_CONNECTION_REFUSED);
    transport.close(transport.context);
    CHECK_EQUAL(listen(first, 16), 0);
    CHECK_EQUAL(open_host(HOST), KAFKA_EDGE_OK);
    close(accept_from(first));
}

static void stream_ends_after_its_last_bytes(void) {
    uint8_t buffer[8];
    const int peer = connect_pair();
    CHECK_EQUAL(write(peer, "last", 4), 4);
    close(peer);
    CHECK_EQUAL(receive(buffer, sizeof buffer), 4);
    CHECK(memcmp(buffer, "last", 4) == 0);
    CHECK_EQUAL(receive(buffer, sizeof buffer), KAFKA_EDGE_ERROR_DISCONNECTED);
    CHECK(!wakes_up(0));
}

static void send_after_a_reset_raises_no_signal(void) {
    uint8_t byte = 0;
    const struct linger reset = {.l_onoff = 1, .l_linger = 0};
    const int peer = connect_pair();
    CHECK_EQUAL(setsockopt(peer, SOL_SOCKET, SO_LINGER, &reset, sizeof reset), 0);
    close(peer);
    CHECK_EQUAL(receive(&byte, 1), KAFKA_EDGE_ERROR_DISCONNECTED);
    CHECK_EQUAL(transport.send(transport.context, &byte, 1), KAFKA_EDGE_ERROR_DISCONNECTED);
}

static void full_send_buffer_blocks_and_loses_nothing(void) {
    enum { PERIOD = 251, CHUNK = 65536 };
    static uint8_t pattern[CHUNK + PERIOD], buffer[CHUNK];
    size_t sent = 0;
    for (size_t i = 0; i < sizeof pattern; i++) {
        pattern[i] = (uint8_t)(i % PERIOD);
    }
    const int peer = connect_pair();
    for (int count; (count = transport.send(transport.context, pattern + sent % PERIOD, CHUNK)) != 0;) {
        CHECK(count > 0 && sent < 256u << 20);
        sent += (size_t)count;
    }
    CHECK_EQUAL(awaited_events(), POLLOUT);
    for (size_t arrived = 0; arrived < sent;) {
        const ssize_t count = read(peer, buffer, sizeof buffer);
        CHECK(count > 0 && memcmp(buffer, pattern + arrived % PERIOD, (size_t)count) == 0);
        arrived += (size_t)count;
    }
    CHECK(wakes_up(PATIENCE_MS));
    CHECK_EQUAL(transport.send(transport.context, pattern, 1), 1);
    close(peer);
}

static void program_wakes_up_only_for_what_it_awaits(void) {
    uint8_t byte = 0;
    CHECK(!wakes_up(0));
    const int peer = connect_pair();
    CHECK(!wakes_up(0));
    CHECK_EQUAL(transport.send(transport.context, &byte, 1), 1);
    CHECK(!wakes_up(0));
    CHECK_EQUAL(transport.receive(transport.context, &byte, 1), 0);
    CHECK(!wakes_up(0));
    CHECK_EQUAL(write(peer, "ab", 2), 2);
    /* If this slept for the whole hour, the timeout of `run` would end the test. */
    kafka_edge_socket_wait(&state, UINT32_MAX);
    CHECK_EQUAL(transport.receive(transport.context, &byte, 1), 1);
    /* A client that has no room for the second byte stops reading. Neither that byte nor the end may wake it. */
    close(peer);
    CHECK(!wakes_up(20));
}

static void abandoned_attempts_release_everything(void) {
    add_port();
    const int listener = add_listener();
    for (int i = 0; i < 10; i++) {
        CHECK(transport.open(transport.context, HOST, 9092) >= 0);
        transport.close(transport.context);
        CHECK(!wakes_up(0));
    }
    CHECK_EQUAL(open_host(HOST), KAFKA_EDGE_OK);
    close(accept_from(listener));
}

static int count_descriptors(void) {
    int count = 0;
    for (int fd = 0; fd < 1024; fd++) {
        count += fcntl(fd, F_GETFD) >= 0;
    }
    return count;
}

/* Runs a test with a new transport, and checks that closing it leaves no descriptor and no list of addresses. */
static void run(const char *name, void (*test)(void)) {
    const int descriptors = count_descriptors();
    announce(name);
    transport = kafka_edge_socket_transport(&state);
    test();
    transport.close(transport.context);
    while (address_count > 0) {
        close(ports[--address_count]);
    }
    CHECK_EQUAL(count_descriptors(), descriptors);
    CHECK_EQUAL(unreleased_lists, 0);
}

#define RUN(test) run(#test, test)

int main(void) {
    puts("Sockets");
    RUN(unknown_name_is_not_found);
    RUN(closed_port_refuses);
    RUN(later_address_serves_if_the_first_fail);
    RUN(address_that_accepts_and_does_not_serve_gives_way);
    RUN(failure_of_all_addresses_is_not_final);
    RUN(stream_ends_after_its_last_bytes);
    RUN(send_after_a_reset_raises_no_signal);
    RUN(full_send_buffer_blocks_and_loses_nothing);
    RUN(program_wakes_up_only_for_what_it_awaits);
    RUN(abandoned_attempts_release_everything);
    return 0;
}
