/* A transport with TLS that trusts the CAs of ESP-IDF's certificate bundle. CONFIG_MBEDTLS_CUSTOM_CERTIFICATE_BUNDLE
 * adds a private CA.
 *
 * esp_fill_random() is only truly random while the radio is on. Over Ethernet or a modem, enable another source of
 * entropy. */
#include <esp_crt_bundle.h>
#include <esp_random.h>
#include <kafka_edge_mbedtls.h>
#include <kafka_edge_socket.h>
#include <psa/crypto.h>

static kafka_edge_socket tcp;
static kafka_edge_mbedtls tls;
static mbedtls_ssl_config config;

static int fill_random(void *context, unsigned char *bytes, size_t size) {
    (void)context;
    esp_fill_random(bytes, size);
    return 0;
}

/* After a failure, returns a transport that kafka_edge_init() refuses. */
kafka_edge_transport tls_transport(void) {
    const kafka_edge_transport inner = kafka_edge_socket_transport(&tcp);
    mbedtls_ssl_config_init(&config);
    if (psa_crypto_init() != PSA_SUCCESS ||
        mbedtls_ssl_config_defaults(&config, MBEDTLS_SSL_IS_CLIENT, MBEDTLS_SSL_TRANSPORT_STREAM,
                                    MBEDTLS_SSL_PRESET_DEFAULT) != 0 ||
        esp_crt_bundle_attach(&config) != ESP_OK) {
        return (kafka_edge_transport){0};
    }
    mbedtls_ssl_conf_rng(&config, fill_random, NULL); /* Omit this with Mbed TLS 4. */
    return kafka_edge_mbedtls_transport(&tls, &config, &inner);
}
