/* A program that uses the parts which its macros name. Its callbacks do nothing, so only the library is measured. */
#include <kafka_edge.h>

void start(void);

static uint64_t memory[2048];

static uint64_t now(void) {
    return 0;
}

static int open_line(void *context, const char *host, uint16_t port) {
    return (void)context, (void)host, port;
}

static int send_bytes(void *context, const uint8_t *bytes, size_t size) {
    return (void)context, (void)bytes, (int)size;
}

static int receive_bytes(void *context, uint8_t *buffer, size_t size) {
    return (void)context, (void)buffer, (int)size;
}

static void close_line(void *context) {
    (void)context;
}

static void configure(kafka_edge *kafka) {
#ifdef STORE
    /* The library checks the callbacks only when it runs. */
    static const kafka_edge_flash flash;
    kafka_edge_set_flash(kafka, &flash);
#endif
#ifdef GROUP
    kafka_edge_set_group_id(kafka, "heaters");
#endif
#ifdef PLAIN
    kafka_edge_set_sasl_plain(kafka, "sensor-7", "secret");
#endif
#ifdef SCRAM
    static const uint8_t random[16];
    kafka_edge_set_sasl_scram_sha256(kafka, "sensor-7", "secret", random);
#endif
#ifdef LZ4
    kafka_edge_set_compression_lz4(kafka);
#endif
    (void)kafka;
}

static void use(kafka_edge *kafka) {
    static const kafka_edge_record reading = {.topic = "readings", .value = "20.5", .value_size = 4};
    kafka_edge_produce(kafka, &reading, NULL);
#if defined CONSUMER || defined GROUP
    uint8_t buffer[64];
    kafka_edge_message command;
    kafka_edge_subscribe(kafka, "commands", KAFKA_EDGE_OLDEST);
    kafka_edge_consume(kafka, "commands", buffer, sizeof buffer, &command);
#endif
#ifdef TEXT
    char text[64];
    kafka_edge_format_status(kafka, text, sizeof text);
#endif
}

void start(void) {
    static const kafka_edge_transport transport = {NULL, open_line, send_bytes, receive_bytes, close_line, false};
    kafka_edge *kafka;
    kafka_edge_init(&kafka, memory, sizeof memory, "broker:9092", &transport, now);
    configure(kafka);
    kafka_edge_start(kafka);
    for (;;) {
        uint32_t wait_ms;
        use(kafka);
        kafka_edge_process(kafka, &wait_ms);
    }
}
