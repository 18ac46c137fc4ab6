/**
 * @file
 * A transport for kafka_edge.h that adds TLS to any other, with Mbed TLS 2.28, 3.6 or 4.
 *
 * It never waits for the network, so a program sleeps as it does with the inner transport. The computations of a
 * handshake run within kafka_edge_process(). It uses the heap of Mbed TLS only while a connection exists. With
 * the default record size, allow about 40 KB, and 60 KB during a handshake.
 *
 * Names: The broker's certificate must be for the host in the bootstrap list or in `advertised.listeners`. From 3.5
 * on, Mbed TLS compares an IP address with the certificate's IP addresses. Older versions ignore those, so the
 * certificate must also list the address as a DNS name. A host name is sent as SNI, and an address is not.
 *
 * Dates: Mbed TLS has to be built with MBEDTLS_HAVE_TIME_DATE, and the system's clock must be set. A device that cannot
 * get the time leaves that option out, and defines KAFKA_EDGE_MBEDTLS_WITHOUT_DATE_CHECKS before it includes this file.
 *
 * Versions: TLS 1.3 needs Mbed TLS 3.6.1 or later. Unpatched, 3.6.6 and 4.1.0 fail if they offer TLS 1.3 to a broker
 * that has only TLS 1.2 and an RSA key. For such a broker, limit the config to TLS 1.2.
 */

#ifndef KAFKA_EDGE_MBEDTLS_H
#define KAFKA_EDGE_MBEDTLS_H

#include "kafka_edge.h"

#include <mbedtls/ssl.h>

/* With these options, ESP-IDF erases the CAs or the key from the config during the first handshake. */
#ifdef CONFIG_MBEDTLS_DYNAMIC_FREE_CONFIG_DATA
#error "Turn off CONFIG_MBEDTLS_DYNAMIC_FREE_CONFIG_DATA: it frees the config's key and CAs, so no reconnect can work"
#endif
#ifdef CONFIG_MBEDTLS_DYNAMIC_FREE_CA_CERT
#error "Turn off CONFIG_MBEDTLS_DYNAMIC_FREE_CA_CERT: it frees the config's CAs, so no reconnect can work"
#endif

#if !defined(MBEDTLS_HAVE_TIME_DATE) && !defined(KAFKA_EDGE_MBEDTLS_WITHOUT_DATE_CHECKS)
#error "Expired certificates would pass: set MBEDTLS_HAVE_TIME_DATE or define KAFKA_EDGE_MBEDTLS_WITHOUT_DATE_CHECKS"
#endif

#ifdef __cplusplus
extern "C" {
#endif

/** The state of the transport. All fields but `error` are private. */
typedef struct kafka_edge_mbedtls {
    /**
     * The Mbed TLS code of the last failure, or 0, for logs. It tells the reasons for KAFKA_EDGE_ERROR_TLS apart, such
     * as a full heap. It is MBEDTLS_ERR_SSL_CONN_EOF if the inner transport has failed after it has connected.
     */
    int error;
    const mbedtls_ssl_config *config;
    kafka_edge_transport inner;
    struct {
        mbedtls_ssl_context ssl;
        int stage;
        int failure;
        int inner_failure;
        bool is_blocked;
        bool has_input;
        bool is_plaintext;
        bool has_broker_certificate;
        bool is_asked_for_certificate;
    } connection;
} kafka_edge_mbedtls;

/**
 * Initializes `tls`, and returns its transport, which runs over `inner`. If an argument or a callback of `inner` is
 * NULL, returns one that kafka_edge_init() refuses.
 *
 * `config` has the CAs and, if needed, the client certificate and the random number generator. If Mbed TLS is built
 * with TLS 1.3 or MBEDTLS_USE_PSA_CRYPTO, and always from version 4 on, call psa_crypto_init() before you fill it.
 *
 * The transport only talks to a broker whose certificate was verified. Connections fail with KAFKA_EDGE_ERROR_TLS and
 * an `error` of MBEDTLS_ERR_SSL_BAD_CONFIG unless `config` is for a TLS client with MBEDTLS_SSL_VERIFY_REQUIRED, which
 * is the default, or if the handshake uses a pre-shared key in place of a certificate. A callback from
 * mbedtls_ssl_conf_verify(), such as that of esp_crt_bundle_attach(), can waive any fault but a wrong name.
 *
 * Mbed TLS reports an unknown CA if the heap runs out while it checks a signature.
 *
 * Ownership: The client uses `tls`, `config` and the context of `inner` until kafka_edge_close(). They must not move,
 * and `config` may only change while the client is disconnected. `tls` needs no release. `inner` is copied.
 * Threads: Any, while no client uses `tls`. Clients on several threads need an Mbed TLS with MBEDTLS_THREADING_C.
 */
kafka_edge_transport kafka_edge_mbedtls_transport(kafka_edge_mbedtls *tls, const mbedtls_ssl_config *config,
                                                  const kafka_edge_transport *inner);

#ifdef __cplusplus
}
#endif

#endif
