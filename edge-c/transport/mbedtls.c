/* The transport that adds TLS to another one, with Mbed TLS. */

/* Builds compile this file even for programs without TLS, so the check for dates is left to the program's #include. */
#ifndef KAFKA_EDGE_MBEDTLS_WITHOUT_DATE_CHECKS
#define KAFKA_EDGE_MBEDTLS_WITHOUT_DATE_CHECKS
#endif
#include "kafka_edge_mbedtls.h"

#include <mbedtls/version.h>
#include <string.h>

/* Mbed TLS has no getters for a config's settings, the handshake's state or, before 4.1, an alert. */
#if MBEDTLS_VERSION_MAJOR >= 3
#define FIELD(name) MBEDTLS_PRIVATE(name)
#else
#define FIELD(name) name
#define MBEDTLS_ERR_SSL_BAD_CERTIFICATE MBEDTLS_ERR_SSL_BAD_HS_CERTIFICATE
#define MBEDTLS_ERR_SSL_BAD_PROTOCOL_VERSION MBEDTLS_ERR_SSL_BAD_HS_PROTOCOL_VERSION
#define MBEDTLS_SSL_ALERT_MSG_CERT_REQUIRED 116
#endif

/* Limits a read that finds only records without data, so that an endless series of them runs into the timeout. */
#define MAX_READS 64

enum stage { CLOSED, CONNECTING, HANDSHAKING, OPEN };

/* Causes */

static int certificate_cause(const kafka_edge_mbedtls *self) {
    const uint32_t outdated = MBEDTLS_X509_BADCERT_EXPIRED | MBEDTLS_X509_BADCERT_FUTURE;
    uint32_t flags = mbedtls_ssl_get_verify_result(&self->connection.ssl);
    if (flags == UINT32_MAX) {
        /* The verification was aborted. */
        return KAFKA_EDGE_ERROR_TLS_BAD_CERTIFICATE;
    }
    if (self->config->FIELD(f_vrfy) != NULL && (flags & (MBEDTLS_X509_BADCERT_CN_MISMATCH | outdated))) {
        /* The callback may know the CA. That of ESP-IDF's bundle does not look for it after another fault. */
        flags &= ~(uint32_t)MBEDTLS_X509_BADCERT_NOT_TRUSTED;
    }
    if (flags & MBEDTLS_X509_BADCERT_NOT_TRUSTED) {
        return KAFKA_EDGE_ERROR_TLS_UNKNOWN_CA;
    }
    if (flags & MBEDTLS_X509_BADCERT_CN_MISMATCH) {
        return KAFKA_EDGE_ERROR_TLS_WRONG_NAME;
    }
    if (flags & outdated) {
        return KAFKA_EDGE_ERROR_TLS_EXPIRED;
    }
    return KAFKA_EDGE_ERROR_TLS_BAD_CERTIFICATE;
}

/* Returns a byte of the message that was read last, or -1. ESP-IDF can free the buffer between two messages. */
static int message_byte(const mbedtls_ssl_context *ssl, size_t index) {
    return ssl->FIELD(in_msg) != NULL ? ssl->FIELD(in_msg)[index] : -1;
}

static int alert_cause(const kafka_edge_mbedtls *self) {
    const bool has_certificate = self->config->FIELD(key_cert) != NULL;
    switch (message_byte(&self->connection.ssl, 1)) {
    case MBEDTLS_SSL_ALERT_MSG_PROTOCOL_VERSION:
        return KAFKA_EDGE_ERROR_TLS_VERSION;
    case MBEDTLS_SSL_ALERT_MSG_HANDSHAKE_FAILURE:
    case MBEDTLS_SSL_ALERT_MSG_INSUFFICIENT_SECURITY:
        if (!self->connection.has_broker_certificate) {
            return KAFKA_EDGE_ERROR_TLS_ALGORITHM;
        }
        /* TLS 1.2 has no alert of its own for a missing certificate. */
        return self->connection.is_asked_for_certificate && !has_certificate ? KAFKA_EDGE_ERROR_TLS_CERTIFICATE_REQUIRED
                                                                             : KAFKA_EDGE_ERROR_TLS;
    case MBEDTLS_SSL_ALERT_MSG_NO_CERT:
    case MBEDTLS_SSL_ALERT_MSG_CERT_REQUIRED:
        return KAFKA_EDGE_ERROR_TLS_CERTIFICATE_REQUIRED;
    case MBEDTLS_SSL_ALERT_MSG_BAD_CERT:
    case MBEDTLS_SSL_ALERT_MSG_UNSUPPORTED_CERT:
    case MBEDTLS_SSL_ALERT_MSG_CERT_REVOKED:
    case MBEDTLS_SSL_ALERT_MSG_CERT_EXPIRED:
    case MBEDTLS_SSL_ALERT_MSG_CERT_UNKNOWN:
    case MBEDTLS_SSL_ALERT_MSG_UNKNOWN_CA:
        if (!self->connection.has_broker_certificate) {
            return KAFKA_EDGE_ERROR_TLS;
        }
        return has_certificate ? KAFKA_EDGE_ERROR_TLS_CERTIFICATE_REFUSED : KAFKA_EDGE_ERROR_TLS_CERTIFICATE_REQUIRED;
    default:
        return KAFKA_EDGE_ERROR_TLS;
    }
}

static int cause(const kafka_edge_mbedtls *self, int error) {
    if (self->connection.is_plaintext) {
        return KAFKA_EDGE_ERROR_TLS_NO_HANDSHAKE;
    }
    /* Before version 4, a low-level code can be added to the high-level one. */
    switch (-(-error & 0x7f80)) {
    case MBEDTLS_ERR_SSL_CONN_EOF:
        /* A plaintext listener takes the ClientHello for an oversized request, and closes the connection. */
        if (self->connection.inner_failure == KAFKA_EDGE_ERROR_DISCONNECTED && !self->connection.has_input) {
            return KAFKA_EDGE_ERROR_TLS_NO_HANDSHAKE;
        }
        return self->connection.inner_failure < 0 ? self->connection.inner_failure : KAFKA_EDGE_ERROR_TLS;
    case MBEDTLS_ERR_SSL_PEER_CLOSE_NOTIFY:
        return KAFKA_EDGE_ERROR_DISCONNECTED;
    case MBEDTLS_ERR_SSL_FATAL_ALERT_MESSAGE:
        return alert_cause(self);
    case MBEDTLS_ERR_X509_CERT_VERIFY_FAILED:
        return certificate_cause(self);
    case MBEDTLS_ERR_SSL_CA_CHAIN_REQUIRED:
        return KAFKA_EDGE_ERROR_TLS_UNKNOWN_CA;
    case MBEDTLS_ERR_SSL_BAD_CERTIFICATE:
    case MBEDTLS_ERR_X509_FATAL_ERROR:
        return KAFKA_EDGE_ERROR_TLS_BAD_CERTIFICATE;
    case MBEDTLS_ERR_SSL_BAD_PROTOCOL_VERSION:
        return KAFKA_EDGE_ERROR_TLS_VERSION;
    case MBEDTLS_ERR_PK_UNKNOWN_NAMED_CURVE:
    case MBEDTLS_ERR_PK_UNKNOWN_PK_ALG:
        return KAFKA_EDGE_ERROR_TLS_ALGORITHM;
    default:
        return KAFKA_EDGE_ERROR_TLS;
    }
}

/* Mbed TLS must not be called again after an error, so the connection keeps returning its cause. */
static int fail(kafka_edge_mbedtls *self, int error) {
    self->error = error;
    return self->connection.failure = cause(self, error);
}

/* Callbacks for Mbed TLS */

/* Turns the result of the inner transport for `size` bytes into one for Mbed TLS. */
static int transferred(kafka_edge_mbedtls *self, int count, size_t size, int would_block) {
    if (count > 0 && (size_t)count <= size) {
        return count;
    }
    if (count != 0 && self->connection.inner_failure == 0) {
        self->connection.inner_failure = count < 0 ? count : KAFKA_EDGE_ERROR_UNREACHABLE;
    }
    self->connection.is_blocked = self->connection.inner_failure == 0;
    return self->connection.is_blocked ? would_block : MBEDTLS_ERR_SSL_CONN_EOF;
}

static int send_records(void *context, const unsigned char *bytes, size_t size) {
    kafka_edge_mbedtls *self = context;
    int result = MBEDTLS_ERR_SSL_CONN_EOF;
    if (self->connection.inner_failure == 0) {
        result =
            transferred(self, self->inner.send(self->inner.context, bytes, size), size, MBEDTLS_ERR_SSL_WANT_WRITE);
    }
    /* A broker that refuses a certificate closes the connection while the client still writes. Dropping the bytes lets
     * Mbed TLS go on to read the alert. */
    return self->connection.inner_failure == KAFKA_EDGE_ERROR_DISCONNECTED ? (int)size : result;
}

static int receive_records(void *context, unsigned char *buffer, size_t size) {
    kafka_edge_mbedtls *self = context;
    const int count = self->inner.receive(self->inner.context, buffer, size);
    if (count > 0 && !self->connection.has_input) {
        self->connection.has_input = true;
        self->connection.is_plaintext = buffer[0] != MBEDTLS_SSL_MSG_HANDSHAKE && buffer[0] != MBEDTLS_SSL_MSG_ALERT;
    }
    return transferred(self, count, size, MBEDTLS_ERR_SSL_WANT_READ);
}

/* Runs for each certificate of the broker's chain, in place of the config's callback. */
static int verify(void *context, mbedtls_x509_crt *certificate, int depth, uint32_t *flags) {
    kafka_edge_mbedtls *self = context;
    const uint32_t wrong_name = *flags & MBEDTLS_X509_BADCERT_CN_MISMATCH;
    int error = 0;
    self->connection.has_broker_certificate = true;
    if (self->config->FIELD(f_vrfy) != NULL) {
        error = self->config->FIELD(f_vrfy)(self->config->FIELD(p_vrfy), certificate, depth, flags);
    }
    *flags |= wrong_name;
    /* Any flag fails the handshake too, and names the cause. An error, which ESP-IDF's bundle returns for an unknown
     * CA, would erase the flags. */
    return *flags != 0 ? 0 : error;
}

/* The handshake */

static bool verifies_brokers(const mbedtls_ssl_config *config) {
    return config->FIELD(endpoint) == MBEDTLS_SSL_IS_CLIENT &&
           config->FIELD(transport) == MBEDTLS_SSL_TRANSPORT_STREAM &&
           config->FIELD(authmode) == MBEDTLS_SSL_VERIFY_REQUIRED;
}

static int begin_handshake(kafka_edge_mbedtls *self, const char *host) {
    mbedtls_ssl_context *ssl = &self->connection.ssl;
    self->connection.stage = HANDSHAKING;
    mbedtls_ssl_init(ssl);
    const int error = mbedtls_ssl_setup(ssl, self->config);
    if (error != 0) {
        return error;
    }
    mbedtls_ssl_set_bio(ssl, self, send_records, receive_records, NULL);
    mbedtls_ssl_set_verify(ssl, verify, self);
    return mbedtls_ssl_set_hostname(ssl, host);
}

static bool is_ip_address(const char *host) {
    return strchr(host, ':') != NULL || host[strspn(host, "0123456789.")] == '\0';
}

/* Mbed TLS sends the name that it verifies as SNI. RFC 6066 allows no IP address there, and Java refuses one of IPv6.
 */
static int send_hello_without_sni(mbedtls_ssl_context *ssl, const char *host) {
    (void)mbedtls_ssl_set_hostname(ssl, NULL);
    const int step_error = mbedtls_ssl_handshake_step(ssl);
    const int name_error = mbedtls_ssl_set_hostname(ssl, host);
    return name_error != 0 ? name_error : step_error;
}

static int continue_handshake(kafka_edge_mbedtls *self, const char *host) {
    mbedtls_ssl_context *ssl = &self->connection.ssl;
    while (ssl->FIELD(state) != MBEDTLS_SSL_HANDSHAKE_OVER) {
        const int state = ssl->FIELD(state);
        const bool omits_sni = state == MBEDTLS_SSL_CLIENT_HELLO && is_ip_address(host);
        const int error = omits_sni ? send_hello_without_sni(ssl, host) : mbedtls_ssl_handshake_step(ssl);
        if (error == 0 && state == MBEDTLS_SSL_CERTIFICATE_REQUEST) {
            self->connection.is_asked_for_certificate = message_byte(ssl, 0) == MBEDTLS_SSL_HS_CERTIFICATE_REQUEST;
        }
        if (error != 0 && error != MBEDTLS_ERR_SSL_CRYPTO_IN_PROGRESS) {
            return error;
        }
    }
    /* With a pre-shared key, the handshake succeeds without a certificate. */
    return self->connection.has_broker_certificate ? 0 : MBEDTLS_ERR_SSL_BAD_CONFIG;
}

/* Callbacks for the client */

static bool would_block(int result) {
    return result == MBEDTLS_ERR_SSL_WANT_READ || result == MBEDTLS_ERR_SSL_WANT_WRITE;
}

static int tls_open(void *context, const char *host, uint16_t port) {
    kafka_edge_mbedtls *self = context;
    int error = 0;
    if (self->connection.failure < 0) {
        return self->connection.failure;
    }
    if (self->connection.stage < HANDSHAKING) {
        if (!verifies_brokers(self->config)) {
            return fail(self, MBEDTLS_ERR_SSL_BAD_CONFIG);
        }
        self->connection.stage = CONNECTING;
        const int result = self->inner.open(self->inner.context, host, port);
        if (result != KAFKA_EDGE_OK) {
            return result;
        }
        error = begin_handshake(self, host);
    }
    if (error != 0 || (error = continue_handshake(self, host)) != 0) {
        return would_block(error) ? KAFKA_EDGE_PENDING : fail(self, error);
    }
    self->connection.stage = OPEN;
    return KAFKA_EDGE_OK;
}

static int check_open(const kafka_edge_mbedtls *self) {
    if (self->connection.failure < 0) {
        return self->connection.failure;
    }
    return self->connection.stage == OPEN ? KAFKA_EDGE_OK : KAFKA_EDGE_ERROR_CALL_ORDER;
}

/* Mbed TLS also returns after a session ticket or an empty record. The program would then wait for an inner transport
 * that has not blocked, so this reads on. */
static bool is_interrupted(const kafka_edge_mbedtls *self, int result) {
#ifdef MBEDTLS_ERR_SSL_RECEIVED_NEW_SESSION_TICKET
    if (result == MBEDTLS_ERR_SSL_RECEIVED_NEW_SESSION_TICKET) {
        return true;
    }
#endif
    return result == 0 || result == MBEDTLS_ERR_SSL_CRYPTO_IN_PROGRESS ||
           (would_block(result) && !self->connection.is_blocked);
}

static int tls_receive(void *context, uint8_t *buffer, size_t size) {
    kafka_edge_mbedtls *self = context;
    int result = check_open(self);
    if (result < 0 || size == 0) {
        return result;
    }
    for (int reads = 0; reads < MAX_READS; reads++) {
        self->connection.is_blocked = false;
        result = mbedtls_ssl_read(&self->connection.ssl, buffer, size);
        if (result == 0 && self->connection.inner_failure < 0) {
            /* mbedtls_ssl_read() has replaced this code with 0. */
            return fail(self, MBEDTLS_ERR_SSL_CONN_EOF);
        }
        if (!is_interrupted(self, result)) {
            return result > 0 ? result : would_block(result) ? 0 : fail(self, result);
        }
    }
    return 0;
}

static int tls_send(void *context, const uint8_t *bytes, size_t size) {
    kafka_edge_mbedtls *self = context;
    int result = check_open(self);
    if (result < 0 || size == 0) {
        return result;
    }
    /* After a write that blocks, Mbed TLS needs the same arguments again, which the client passes. */
    result = mbedtls_ssl_write(&self->connection.ssl, bytes, size);
    if (self->connection.inner_failure == KAFKA_EDGE_ERROR_DISCONNECTED) {
        /* With TLS 1.3, the alert about a client certificate follows the handshake. */
        uint8_t byte;
        result = tls_receive(self, &byte, 1);
        return result < 0 ? result : fail(self, MBEDTLS_ERR_SSL_CONN_EOF);
    }
    return result >= 0 ? result : would_block(result) ? 0 : fail(self, result);
}

static void tls_close(void *context) {
    kafka_edge_mbedtls *self = context;
    if (check_open(self) == KAFKA_EDGE_OK) {
        /* One attempt is enough. Kafka's requests have a size, so the broker notices a truncated one without this. */
        (void)mbedtls_ssl_close_notify(&self->connection.ssl);
    }
    if (self->connection.stage >= HANDSHAKING) {
        mbedtls_ssl_free(&self->connection.ssl);
    }
    if (self->connection.stage >= CONNECTING) {
        self->inner.close(self->inner.context);
    }
    memset(&self->connection, 0, sizeof self->connection);
}

kafka_edge_transport kafka_edge_mbedtls_transport(kafka_edge_mbedtls *self, const mbedtls_ssl_config *config,
                                                  const kafka_edge_transport *inner) {
    if (self == NULL || config == NULL || inner == NULL || inner->open == NULL || inner->send == NULL ||
        inner->receive == NULL || inner->close == NULL) {
        return (kafka_edge_transport){0};
    }
    memset(self, 0, sizeof *self);
    self->config = config;
    self->inner = *inner;
    return (kafka_edge_transport){.context = self,
                                  .open = tls_open,
                                  .send = tls_send,
                                  .receive = tls_receive,
                                  .close = tls_close,
                                  .is_encrypted = true};
}
