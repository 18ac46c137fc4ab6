/* Sends a reading each second, and prints the commands that arrive. */
#include <kafka_edge_socket.h>
#include <stdio.h>

static uint64_t memory[32768 / sizeof(uint64_t)];

int main(int argc, char **argv) {
    kafka_edge *kafka;
    kafka_edge_socket socket;
    kafka_edge_transport transport = kafka_edge_socket_transport(&socket);
    const char *brokers = argc > 1 ? argv[1] : "localhost:9092";
    int result = kafka_edge_init(&kafka, memory, sizeof memory, brokers, &transport, kafka_edge_socket_clock);
    if (result < 0 || (result = kafka_edge_start(kafka)) < 0 ||
        (result = kafka_edge_subscribe(kafka, "commands", KAFKA_EDGE_NEWEST)) < 0) {
        fprintf(stderr, "%s\n", kafka_edge_code_text(result));
        return 1;
    }
    for (uint64_t due = 0;;) {
        char buffer[256];
        kafka_edge_message command;
        while ((result = kafka_edge_consume(kafka, "commands", buffer, sizeof buffer, &command)) !=
               KAFKA_EDGE_PENDING) {
            if (result != KAFKA_EDGE_OK) {
                fprintf(stderr, "commands: %s\n", kafka_edge_code_text(result));
            } else if (command.value != NULL) {
                fprintf(stderr, "command: %.*s\n", (int)command.value_size, (const char *)command.value);
            }
        }
        uint64_t now = kafka_edge_socket_clock();
        if (now >= due) {
            kafka_edge_record reading = {.topic = "readings", .value = "20.5", .value_size = 4};
            if ((result = kafka_edge_produce(kafka, &reading, NULL)) < 0) {
                fprintf(stderr, "reading left out: %s\n", kafka_edge_code_text(result));
            }
            kafka_edge_format_status(kafka, buffer, sizeof buffer);
            fprintf(stderr, "%s\n", buffer);
            due = now + 1000;
        }
        uint32_t wait_ms;
        kafka_edge_process(kafka, &wait_ms);
        kafka_edge_socket_wait(&socket, wait_ms < due - now ? wait_ms : (uint32_t)(due - now));
    }
}
