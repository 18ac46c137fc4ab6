/* Sends one reading with TLS and SCRAM, and exits, as a device that sleeps between readings would. A reading that
 * cannot be sent stays in the store, and a later run sends it. */
#define _POSIX_C_SOURCE 200809L

#include <fcntl.h>
#include <kafka_edge_mbedtls.h>
#include <kafka_edge_socket.h>
#include <mbedtls/version.h>
#include <psa/crypto.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>
#if MBEDTLS_VERSION_MAJOR < 4
#include <mbedtls/psa_util.h>
#endif

enum { FLASH_PAGE = 4096, STORE_SIZE = 16 * FLASH_PAGE, AWAKE_MS = 10000 };

static uint64_t memory[32768 / sizeof(uint64_t)];

/* A file imitates the flash. On a device, these three functions call its driver. */
static int read_flash(void *file, uint32_t offset, uint8_t *buffer, size_t size) {
    return pread(*(int *)file, buffer, size, (off_t)offset) != (ssize_t)size;
}

static int write_flash(void *file, uint32_t offset, const uint8_t *bytes, size_t size) {
    return pwrite(*(int *)file, bytes, size, (off_t)offset) != (ssize_t)size;
}

static int erase_flash(void *file, uint32_t offset, uint32_t size) {
    uint8_t page[FLASH_PAGE];
    memset(page, 0xff, sizeof page);
    for (uint32_t done = 0; done < size; done += FLASH_PAGE) {
        if (write_flash(file, offset + done, page, sizeof page) != 0) {
            return 1;
        }
    }
    return 0;
}

static void require(bool condition, const char *failure) {
    if (!condition) {
        fprintf(stderr, "%s\n", failure);
        exit(1);
    }
}

static void check(int result) {
    require(result >= 0, kafka_edge_code_text(result));
}

/* With O_DSYNC, each write survives a loss of power, as the store expects. The lock keeps a second run out. */
static int open_store(const char *path) {
    const int file = open(path, O_RDWR | O_CREAT | O_DSYNC, 0600);
    struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
    require(file >= 0 && fcntl(file, F_SETLK, &lock) == 0, "cannot open the store, or it is in use");
    const off_t size = lseek(file, 0, SEEK_END);
    require(size == STORE_SIZE || (size == 0 && ftruncate(file, STORE_SIZE) == 0), "the file is no store");
    return file;
}

/* The defaults verify the broker. For a client certificate, add mbedtls_ssl_conf_own_cert(). */
static const mbedtls_ssl_config *configure_tls(const char *ca_path) {
    static mbedtls_x509_crt cas;
    static mbedtls_ssl_config config;
    require(psa_crypto_init() == PSA_SUCCESS, "cannot initialize Mbed TLS");
    mbedtls_x509_crt_init(&cas);
    require(mbedtls_x509_crt_parse_file(&cas, ca_path) == 0, "cannot read the CA file");
    mbedtls_ssl_config_init(&config);
    require(mbedtls_ssl_config_defaults(&config, MBEDTLS_SSL_IS_CLIENT, MBEDTLS_SSL_TRANSPORT_STREAM,
                                        MBEDTLS_SSL_PRESET_DEFAULT) == 0,
            "cannot configure TLS");
    mbedtls_ssl_conf_ca_chain(&config, &cas, NULL);
#if MBEDTLS_VERSION_MAJOR < 3
    mbedtls_ssl_conf_min_version(&config, MBEDTLS_SSL_MAJOR_VERSION_3, MBEDTLS_SSL_MINOR_VERSION_3); /* TLS 1.2 */
#endif
#if MBEDTLS_VERSION_MAJOR < 4
    mbedtls_ssl_conf_rng(&config, mbedtls_psa_get_random, MBEDTLS_PSA_RANDOM_STATE);
#endif
    return &config;
}

int main(int argc, char **argv) {
    /* Other users of the system could read a password among the arguments. */
    const char *password = getenv("KAFKA_PASSWORD");
    require(argc == 6 && password != NULL,
            "usage: KAFKA_PASSWORD=... secure_sensor BROKERS CA_FILE USER DEVICE_ID STORE");
    const char *brokers = argv[1], *user = argv[3], *device_id = argv[4];

    kafka_edge_socket socket;
    kafka_edge_mbedtls tls;
    const kafka_edge_transport tcp = kafka_edge_socket_transport(&socket);
    const kafka_edge_transport transport = kafka_edge_mbedtls_transport(&tls, configure_tls(argv[2]), &tcp);
    uint8_t nonce[16];
    require(psa_generate_random(nonce, sizeof nonce) == PSA_SUCCESS, "cannot generate random bytes");
    int file = open_store(argv[5]);
    const kafka_edge_flash flash = {.context = &file,
                                    .size = STORE_SIZE,
                                    .page_size = FLASH_PAGE,
                                    .word_size = 1,
                                    .read = read_flash,
                                    .write = write_flash,
                                    .erase = erase_flash};

    kafka_edge *kafka;
    check(kafka_edge_init(&kafka, memory, sizeof memory, brokers, &transport, kafka_edge_socket_clock));
    kafka_edge_set_sasl_scram_sha512(kafka, user, password, nonce);
    kafka_edge_set_device_id(kafka, device_id, strlen(device_id));
    kafka_edge_set_flash(kafka, &flash);
    check(kafka_edge_start(kafka)); /* This also returns the errors of the options. */

    const kafka_edge_record reading = {.topic = "readings",
                                       .key = device_id,
                                       .key_size = strlen(device_id),
                                       .value = "20.5",
                                       .value_size = 4,
                                       .timestamp_ms = (int64_t)time(NULL) * 1000};
    /* A full store must not keep the device from sending what it has, so the reading is offered until there is room. */
    int taken = KAFKA_EDGE_ERROR_FULL, finished;
    for (const uint64_t deadline = kafka_edge_socket_clock() + AWAKE_MS;;) {
        if (taken == KAFKA_EDGE_ERROR_FULL) {
            taken = kafka_edge_produce(kafka, &reading, NULL);
        }
        finished = kafka_edge_finish(kafka);
        const uint64_t now = kafka_edge_socket_clock();
        if ((finished == KAFKA_EDGE_OK && taken != KAFKA_EDGE_ERROR_FULL) || now >= deadline) {
            break;
        }
        uint32_t wait_ms;
        check(kafka_edge_process(kafka, &wait_ms));
        kafka_edge_socket_wait(&socket, wait_ms < deadline - now ? wait_ms : (uint32_t)(deadline - now));
    }

    char status[256];
    kafka_edge_format_status(kafka, status, sizeof status);
    puts(status);
    kafka_edge_close(kafka);
    check(taken);
    require(finished == KAFKA_EDGE_OK || finished == KAFKA_EDGE_SAFE, "the reading is neither delivered nor stored");
    puts(finished == KAFKA_EDGE_OK ? "no work is left" : "the next run sends the rest");
    return 0;
}
