/* The Mbed TLS transport and an Mbed TLS server in one thread, joined by an inner transport in memory. */

#ifndef RIG_H
#define RIG_H

#include <kafka_edge_mbedtls.h>
#include <mbedtls/version.h>

/* The bytes on their way in one direction. */
struct queue {
    uint8_t bytes[4096];
    size_t size;
};

struct identity {
    mbedtls_x509_crt certificate;
    mbedtls_pk_context key;
};

/* The inner transport. */
struct link {
    struct queue to_server, to_client;
    /* Moves one byte at a time, and blocks at random. */
    bool is_slow;
    /* Returned by `open` in place of KAFKA_EDGE_OK. */
    int open_result;
    /* Unless 0, returned by `send` at once, and by `receive` after the bytes that are on their way. */
    int failure;
    /* Unless 0, the link fails with `cut_failure` once the client has sent and received this many bytes. */
    size_t cut_after;
    int cut_failure;
    size_t moved;
    /* Set if the last call has returned 0 or KAFKA_EDGE_PENDING. */
    bool has_blocked;
    bool is_in_use;
    int attempts;
};

struct server {
    mbedtls_ssl_config config;
    mbedtls_ssl_context ssl;
    /* The last result of the handshake. */
    int result;
    uint8_t refusal;
    int tickets;
    char sni[64];
};

extern struct rig {
    kafka_edge_mbedtls tls;
    kafka_edge_transport inner, transport;
    mbedtls_ssl_config config;
    struct link link;
    struct server server;
    mbedtls_x509_crt ca;
    struct identity server_identity, client_identity;
} rig;

/* The only version of the server, and the highest of the client: 12 or 13. */
extern int tls_version;

/* Begins anew, with a client that trusts "ca", and a server with the named certificate. */
void set_up(const char *certificate);
void tear_down(void);
void set_versions(mbedtls_ssl_config *config, int lowest, int highest);
void use_client_certificate(const char *name);
/* The server sends the alert `refusal` unless the client has a valid certificate. */
void require_client_certificate(uint8_t refusal);
void push(struct queue *queue, const void *bytes, size_t size);

void start_server(void);
/* Continues the server's handshake. After a failure, it closes the link, as a broker does. */
void run_server(void);

/* These call the transport once. They check that it only blocks if the link has. */
int client_open(const char *host);
int client_send(const void *bytes, size_t size);
int client_receive(void *buffer, size_t size);

/* Runs both ends of a handshake, and returns the client's result. */
int shake_hands(const char *host);
/* Closes the client's end, and prepares the link and the server for another connection. */
void hang_up(void);

#endif
