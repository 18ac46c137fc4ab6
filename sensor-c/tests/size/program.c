/* A producer with PLAIN, and with the parts that its macros name. Its callbacks do nothing, so only the library is
 * measured. */
#include <kafka_sensor.h>

void start(void);

enum { PAGE_SIZE = 4096, WORD_SIZE = 4, STORE_SIZE = 4 * PAGE_SIZE };

static uint64_t memory[(KAFKA_SENSOR_STATE_SIZE + 512) / 8];

static int read_flash(void *context, uint32_t offset, uint8_t *buffer, size_t size) {
    return (void)context, (void)offset, (void)buffer, (void)size, 0;
}

static int write_flash(void *context, uint32_t offset, const uint8_t *bytes, size_t size) {
    return (void)context, (void)offset, (void)bytes, (void)size, 0;
}

static int erase_flash(void *context, uint32_t offset, uint32_t size) {
    return (void)context, (void)offset, (void)size, 0;
}

static int open_line(void *context, const char *host, uint16_t port, uint32_t timeout_ms) {
    return (void)context, (void)host, (void)port, (void)timeout_ms, 0;
}

static int write_line(void *context, const uint8_t *bytes, size_t size, uint32_t timeout_ms) {
    return (void)context, (void)bytes, (void)timeout_ms, (int)size;
}

static int read_line(void *context, uint8_t *buffer, size_t size, uint32_t timeout_ms) {
    return (void)context, (void)buffer, (void)timeout_ms, (int)size;
}

static void close_line(void *context) {
    (void)context;
}

static void sleep_ms(void *context, uint32_t ms) {
    (void)context, (void)ms;
}

static uint32_t now_ms(void *context) {
    return (void)context, 0;
}

#if defined(SCRAM_SHA256) || defined(SCRAM_KEY) || defined(SCRAM_SHA512)
static int fill_random(void *context, uint8_t *buffer, size_t size) {
    return (void)context, (void)buffer, (void)size, 0;
}
#endif

static const kafka_sensor_config config = {
    .bootstrap = "kafka:9092", .topic = "readings", .key = "boiler-7", .key_size = 8};
static const kafka_sensor_flash flash = {NULL, STORE_SIZE, PAGE_SIZE, WORD_SIZE, read_flash, write_flash, erase_flash};
static const kafka_sensor_modem modem = {NULL, open_line, write_line, read_line, close_line, sleep_ms, now_ms, NULL};

void start(void) {
    kafka_sensor *sensor;
    kafka_sensor_open(&sensor, memory, sizeof memory, &config, &flash);
#if defined(SCRAM_SHA256)
    kafka_sensor_set_sasl_scram_sha256(sensor, "user", "password", fill_random, NULL);
#elif defined(SCRAM_KEY)
    uint8_t key[KAFKA_SENSOR_SCRAM_KEY_SIZE] = {0};
    kafka_sensor_set_sasl_scram_sha256(sensor, "user", "password", fill_random, NULL);
    kafka_sensor_keep_scram_key(sensor, key, sizeof key);
#elif defined(SCRAM_SHA512)
    kafka_sensor_set_sasl_scram_sha512(sensor, "user", "password", fill_random, NULL);
#else
    kafka_sensor_set_sasl_plain(sensor, "user", "password");
#endif
    kafka_sensor_send_at(sensor, "20.5", 4, 0);
#ifdef COMMANDS
    static uint64_t subscription[(KAFKA_SENSOR_SUBSCRIPTION_SIZE + 256) / 8];
    kafka_sensor_command command;
    kafka_sensor_subscribe(sensor, subscription, sizeof subscription, "commands", 0, 0);
    while (kafka_sensor_receive(sensor, &modem, 60000, &command) > 0) {
        kafka_sensor_confirm(sensor);
    }
#else
    kafka_sensor_flush(sensor, &modem, 60000);
#endif
    kafka_sensor_status status;
    kafka_sensor_get_status(sensor, &status);
#ifdef TEXT
    kafka_sensor_code_text(status.cause);
#endif
}
