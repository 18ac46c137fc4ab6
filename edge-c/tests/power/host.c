/* The board on a POSIX system: SCRAM over Mbed TLS over a socket. Its directory has the files `flash` and `ca.pem`. */

#define _POSIX_C_SOURCE 200809L

#include "board.h"
#include "device.h"
#include "text.h"

#include <fcntl.h>
#include <kafka_edge_mbedtls.h>
#include <kafka_edge_socket.h>
#include <mbedtls/ctr_drbg.h>
#include <mbedtls/entropy.h>
#include <poll.h>
#include <stdlib.h>
#include <unistd.h>

static int flash_file;
static kafka_edge_socket tcp;
static kafka_edge_mbedtls tls;
static mbedtls_entropy_context entropy;
static mbedtls_ctr_drbg_context generator;
static mbedtls_x509_crt ca;
static mbedtls_ssl_config config;

int main(int argc, char **argv) {
    if ((flash_file = open("flash", O_RDWR)) < 0) {
        fail("cannot open the file of the flash");
    }
    mbedtls_entropy_init(&entropy);
    mbedtls_ctr_drbg_init(&generator);
    mbedtls_x509_crt_init(&ca);
    mbedtls_ssl_config_init(&config);
    if (mbedtls_ctr_drbg_seed(&generator, mbedtls_entropy_func, &entropy, NULL, 0) != 0 ||
        mbedtls_x509_crt_parse_file(&ca, "ca.pem") != 0 ||
        mbedtls_ssl_config_defaults(&config, MBEDTLS_SSL_IS_CLIENT, MBEDTLS_SSL_TRANSPORT_STREAM,
                                    MBEDTLS_SSL_PRESET_DEFAULT) != 0) {
        fail("cannot set up Mbed TLS with ca.pem");
    }
    mbedtls_ssl_conf_rng(&config, mbedtls_ctr_drbg_random, &generator);
    mbedtls_ssl_conf_ca_chain(&config, &ca, NULL);

    device_run(argc, argv);

    mbedtls_ssl_config_free(&config);
    mbedtls_x509_crt_free(&ca);
    mbedtls_ctr_drbg_free(&generator);
    mbedtls_entropy_free(&entropy);
    /* LeakSanitizer would not report what the transport still points to. */
    tls = (kafka_edge_mbedtls){0};
    tcp = (kafka_edge_socket){0};
    return 0;
}

kafka_edge_transport board_transport(void) {
    const kafka_edge_transport inner = kafka_edge_socket_transport(&tcp);
    return kafka_edge_mbedtls_transport(&tls, &config, &inner);
}

void board_authenticate(kafka_edge *kafka) {
    uint8_t nonce[16];
    if (mbedtls_ctr_drbg_random(&generator, nonce, sizeof nonce) != 0) {
        fail("there is no entropy");
    }
    kafka_edge_set_sasl_scram_sha256(kafka, "alice", "alice-secret", nonce);
}

uint64_t board_clock(void) {
    return kafka_edge_socket_clock();
}

void board_wait(uint32_t ms) {
    kafka_edge_socket_wait(&tcp, ms);
}

void board_pause(void) {
    (void)poll(NULL, 0, 1);
}

bool board_read(uint32_t offset, uint8_t *buffer, size_t size) {
    return pread(flash_file, buffer, size, (off_t)offset) == (ssize_t)size;
}

bool board_write(uint32_t offset, const uint8_t *bytes, size_t size) {
    return pwrite(flash_file, bytes, size, (off_t)offset) == (ssize_t)size;
}

void board_print(const char *line, size_t size) {
    if (write(STDOUT_FILENO, line, size) != (ssize_t)size) {
        board_exit(1);
    }
}

void board_exit(int status) {
    _Exit(status);
}
