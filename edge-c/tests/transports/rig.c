#include "rig.h"

#include "check.h"

#include <string.h>
#if MBEDTLS_VERSION_MAJOR < 4
#include <mbedtls/psa_util.h>
#endif

struct rig rig;
int tls_version;

/* The link */

static size_t min(size_t a, size_t b) {
    return a < b ? a : b;
}

static size_t room(const struct queue *queue) {
    return sizeof queue->bytes - queue->size;
}

void push(struct queue *queue, const void *bytes, size_t size) {
    CHECK(size <= room(queue));
    memcpy(queue->bytes + queue->size, bytes, size);
    queue->size += size;
}

static void pop(struct queue *queue, uint8_t *buffer, size_t size) {
    memcpy(buffer, queue->bytes, size);
    queue->size -= size;
    memmove(queue->bytes, queue->bytes + size, queue->size);
}

static bool is_cut(const struct link *link) {
    return link->cut_after != 0 && link->moved == link->cut_after;
}

/* Returns how many of `size` bytes move in this call. */
static size_t allow(struct link *link, size_t size) {
    size = link->is_slow ? min(size, (size_t)rand() % 2) : size;
    size = link->cut_after != 0 ? min(size, link->cut_after - link->moved) : size;
    link->moved += size;
    link->has_blocked = size == 0;
    return size;
}

static int link_open(void *context, const char *host, uint16_t port) {
    struct link *link = context;
    CHECK(host[0] != '\0' && port == 9093);
    link->attempts += !link->is_in_use;
    link->is_in_use = true;
    const int result = link->is_slow && rand() % 4 != 0 ? KAFKA_EDGE_PENDING : link->open_result;
    link->has_blocked = result == KAFKA_EDGE_PENDING;
    return result;
}

static int link_send(void *context, const uint8_t *bytes, size_t size) {
    struct link *link = context;
    CHECK(link->is_in_use && size > 0);
    if (is_cut(link) || link->failure != 0) {
        return is_cut(link) ? link->cut_failure : link->failure;
    }
    size = allow(link, min(size, room(&link->to_server)));
    push(&link->to_server, bytes, size);
    return (int)size;
}

static int link_receive(void *context, uint8_t *buffer, size_t size) {
    struct link *link = context;
    CHECK(link->is_in_use && size > 0);
    if (is_cut(link) || (link->failure != 0 && link->to_client.size == 0)) {
        return is_cut(link) ? link->cut_failure : link->failure;
    }
    size = min(size, link->to_client.size);
    size = link->failure != 0 ? size : allow(link, size);
    pop(&link->to_client, buffer, size);
    return (int)size;
}

static void link_close(void *context) {
    struct link *link = context;
    CHECK(link->is_in_use);
    link->is_in_use = false;
}

/* The server */

static int server_send(void *context, const unsigned char *bytes, size_t size) {
    struct link *link = context;
    size = min(size, room(&link->to_client));
    push(&link->to_client, bytes, size);
    return size > 0 ? (int)size : MBEDTLS_ERR_SSL_WANT_WRITE;
}

static int server_receive(void *context, unsigned char *buffer, size_t size) {
    struct link *link = context;
    size = min(size, link->to_server.size);
    pop(&link->to_server, buffer, size);
    return size > 0 ? (int)size : MBEDTLS_ERR_SSL_WANT_READ;
}

static int note_sni(void *context, mbedtls_ssl_context *ssl, const unsigned char *name, size_t size) {
    struct server *server = context;
    CHECK(ssl == &server->ssl && size < sizeof server->sni);
    memcpy(server->sni, name, size);
    return 0;
}

static int write_ticket(void *context, const mbedtls_ssl_session *session, unsigned char *start,
                        const unsigned char *end, size_t *size, uint32_t *lifetime) {
    struct server *server = context;
    CHECK(session != NULL && end - start >= 32);
    memset(start, ++server->tickets, *size = 32);
    *lifetime = 3600;
    return 0;
}

static int refuse_ticket(void *context, mbedtls_ssl_session *session, unsigned char *ticket, size_t size) {
    (void)context, (void)session, (void)ticket, (void)size;
    return MBEDTLS_ERR_SSL_INVALID_MAC;
}

static bool is_pending(int result) {
    return result == MBEDTLS_ERR_SSL_WANT_READ || result == MBEDTLS_ERR_SSL_WANT_WRITE;
}

void start_server(void) {
    CHECK_EQUAL(mbedtls_ssl_setup(&rig.server.ssl, &rig.server.config), 0);
    mbedtls_ssl_set_bio(&rig.server.ssl, &rig.link, server_send, server_receive, NULL);
    rig.server.result = MBEDTLS_ERR_SSL_WANT_READ;
}

void run_server(void) {
    struct server *server = &rig.server;
    if (!is_pending(server->result)) {
        return;
    }
    const size_t sent_before = rig.link.to_client.size;
    server->result = mbedtls_ssl_handshake(&server->ssl);
    const bool is_refused =
        server->result == 0 && server->refusal != 0 && mbedtls_ssl_get_verify_result(&server->ssl) != 0;
    if (is_pending(server->result) || (server->result == 0 && !is_refused)) {
        return;
    }
    if (is_refused) {
        CHECK_EQUAL(mbedtls_ssl_send_alert_message(&server->ssl, MBEDTLS_SSL_ALERT_LEVEL_FATAL, server->refusal), 0);
    } else if (server->refusal != 0) {
        const uint8_t record[] = {MBEDTLS_SSL_MSG_ALERT, 3, 3, 0, 2, MBEDTLS_SSL_ALERT_LEVEL_FATAL, server->refusal};
        rig.link.to_client.size = sent_before;
        push(&rig.link.to_client, record, sizeof record);
    }
    rig.link.failure = KAFKA_EDGE_ERROR_DISCONNECTED;
}

/* Settings */

void set_versions(mbedtls_ssl_config *config, int lowest, int highest) {
#if MBEDTLS_VERSION_MAJOR < 3
    mbedtls_ssl_conf_min_version(config, MBEDTLS_SSL_MAJOR_VERSION_3, lowest - 9);
    mbedtls_ssl_conf_max_version(config, MBEDTLS_SSL_MAJOR_VERSION_3, highest - 9);
#else
    mbedtls_ssl_conf_min_tls_version(config, lowest == 12 ? MBEDTLS_SSL_VERSION_TLS1_2 : MBEDTLS_SSL_VERSION_TLS1_3);
    mbedtls_ssl_conf_max_tls_version(config, highest == 12 ? MBEDTLS_SSL_VERSION_TLS1_2 : MBEDTLS_SSL_VERSION_TLS1_3);
#endif
}

static void configure(mbedtls_ssl_config *config, int endpoint, int lowest_version) {
    mbedtls_ssl_config_init(config);
    CHECK_EQUAL(mbedtls_ssl_config_defaults(config, endpoint, MBEDTLS_SSL_TRANSPORT_STREAM, MBEDTLS_SSL_PRESET_DEFAULT),
                0);
    mbedtls_ssl_conf_ca_chain(config, &rig.ca, NULL);
    set_versions(config, lowest_version, tls_version);
#if MBEDTLS_VERSION_MAJOR < 4
    mbedtls_ssl_conf_rng(config, mbedtls_psa_get_random, MBEDTLS_PSA_RANDOM_STATE);
#endif
}

static void use_identity(mbedtls_ssl_config *config, struct identity *identity, const char *name) {
    char path[64];
    snprintf(path, sizeof path, "%s.store", name);
    CHECK_EQUAL(mbedtls_x509_crt_parse_file(&identity->certificate, path), 0);
#if MBEDTLS_VERSION_MAJOR == 3
    CHECK_EQUAL(mbedtls_pk_parse_keyfile(&identity->key, path, NULL, mbedtls_psa_get_random, MBEDTLS_PSA_RANDOM_STATE),
                0);
#else
    CHECK_EQUAL(mbedtls_pk_parse_keyfile(&identity->key, path, NULL), 0);
#endif
    CHECK_EQUAL(mbedtls_ssl_conf_own_cert(config, &identity->certificate, &identity->key), 0);
}

void use_client_certificate(const char *name) {
    use_identity(&rig.config, &rig.client_identity, name);
}

/* With TLS 1.3, Mbed TLS would encrypt its alert with a key that the client no longer reads with. So the server ends
 * the handshake, and run_server() sends the alert. */
void require_client_certificate(uint8_t refusal) {
    mbedtls_ssl_conf_authmode(&rig.server.config,
                              tls_version == 12 ? MBEDTLS_SSL_VERIFY_REQUIRED : MBEDTLS_SSL_VERIFY_OPTIONAL);
    rig.server.refusal = refusal;
}

void set_up(const char *certificate) {
    tear_down();
    CHECK_EQUAL(mbedtls_x509_crt_parse_file(&rig.ca, "ca.pem"), 0);
    configure(&rig.config, MBEDTLS_SSL_IS_CLIENT, 12);
    configure(&rig.server.config, MBEDTLS_SSL_IS_SERVER, tls_version);
    use_identity(&rig.server.config, &rig.server_identity, certificate);
    mbedtls_ssl_conf_sni(&rig.server.config, note_sni, &rig.server);
    mbedtls_ssl_conf_session_tickets_cb(&rig.server.config, write_ticket, refuse_ticket, &rig.server);
    rig.inner = (kafka_edge_transport){
        .context = &rig.link, .open = link_open, .send = link_send, .receive = link_receive, .close = link_close};
    rig.transport = kafka_edge_mbedtls_transport(&rig.tls, &rig.config, &rig.inner);
}

/* The init functions of Mbed TLS only write zeros, so this also works before the first set_up(). */
void tear_down(void) {
    if (rig.transport.close != NULL) {
        hang_up();
    }
    mbedtls_ssl_config_free(&rig.config);
    mbedtls_ssl_config_free(&rig.server.config);
    mbedtls_x509_crt_free(&rig.ca);
    mbedtls_x509_crt_free(&rig.server_identity.certificate);
    mbedtls_x509_crt_free(&rig.client_identity.certificate);
    mbedtls_pk_free(&rig.server_identity.key);
    mbedtls_pk_free(&rig.client_identity.key);
    memset(&rig, 0, sizeof rig);
}

/* The client */

int client_open(const char *host) {
    rig.link.has_blocked = false;
    const int result = rig.transport.open(rig.transport.context, host, 9093);
    CHECK(result != KAFKA_EDGE_PENDING || rig.link.has_blocked);
    return result;
}

int client_send(const void *bytes, size_t size) {
    rig.link.has_blocked = false;
    const int result = rig.transport.send(rig.transport.context, bytes, size);
    CHECK(result != 0 || rig.link.has_blocked);
    return result;
}

int client_receive(void *buffer, size_t size) {
    rig.link.has_blocked = false;
    const int result = rig.transport.receive(rig.transport.context, buffer, size);
    CHECK(result != 0 || rig.link.has_blocked);
    return result;
}

int shake_hands(const char *host) {
    int result = KAFKA_EDGE_PENDING;
    start_server();
    for (int rounds = 0; result == KAFKA_EDGE_PENDING; rounds++) {
        CHECK(rounds < 100000);
        result = client_open(host);
        run_server();
    }
    return result;
}

void hang_up(void) {
    rig.transport.close(rig.transport.context);
    CHECK(!rig.link.is_in_use);
    rig.link = (struct link){.attempts = rig.link.attempts};
    mbedtls_ssl_free(&rig.server.ssl);
    mbedtls_ssl_init(&rig.server.ssl);
    memset(rig.server.sni, 0, sizeof rig.server.sni);
}
