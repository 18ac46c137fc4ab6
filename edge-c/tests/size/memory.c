/* Prints how much of its memory a client keeps for itself, and fails if that is above a ceiling. The comment of
 * kafka_edge_init() states these ceilings, except for those of single slots. */
#include <kafka_edge_socket.h>
#include <stdio.h>

enum { MIN_BUFFERS = 2048 };

static uint64_t memory[4096];

static int read_flash(void *context, uint32_t offset, uint8_t *buffer, size_t size) {
    return (void)context, (void)offset, (void)buffer, (void)size, 1;
}

static int write_flash(void *context, uint32_t offset, const uint8_t *bytes, size_t size) {
    return (void)context, (void)offset, (void)bytes, (void)size, 1;
}

static int erase_flash(void *context, uint32_t offset, uint32_t size) {
    return (void)context, (void)offset, (void)size, 1;
}

static size_t overhead(int producer_slots, int consumer_slots, bool has_store) {
    const kafka_edge_flash flash = {NULL, 65536, 4096, 4, read_flash, write_flash, erase_flash};
    kafka_edge_socket socket;
    const kafka_edge_transport transport = kafka_edge_socket_transport(&socket);
    size_t size = MIN_BUFFERS;
    for (; size < sizeof memory; size += sizeof memory[0]) {
        kafka_edge *kafka;
        kafka_edge_init(&kafka, memory, size, "localhost", &transport, kafka_edge_socket_clock);
        kafka_edge_set_option(kafka, KAFKA_EDGE_OPTION_PRODUCER_SLOTS, producer_slots);
        kafka_edge_set_option(kafka, KAFKA_EDGE_OPTION_CONSUMER_SLOTS, consumer_slots);
        if (has_store) {
            kafka_edge_set_flash(kafka, &flash);
        }
        if (kafka_edge_start(kafka) == KAFKA_EDGE_OK) {
            break;
        }
    }
    return size - MIN_BUFFERS;
}

static bool exceeds(const char *part, size_t size, size_t limit) {
    printf("%-32s %7zu of %zu bytes of RAM\n", part, size, limit);
    return size > limit;
}

int main(void) {
    const size_t least = overhead(1, 0, false);
    return exceeds("the state, with the default slots", overhead(8, 8, false), 14400) ||
           exceeds("the state, with one slot", least, 7600) ||
           exceeds("+ a producer slot", overhead(2, 0, false) - least, 768) ||
           exceeds("+ a consumer slot", overhead(1, 1, false) - least, 184) ||
           exceeds("+ a store", overhead(1, 0, true) - least, 1900);
}
