// A program in C++ that links both libraries. It writes its second argument to the topic of the commands with
// kafka-edge.
#include <cstring>
#include <kafka_edge_socket.h>
#include <kafka_sensor.h>

static uint64_t memory[4096];

int main(int argc, char **argv) {
    kafka_edge *kafka;
    kafka_edge_socket socket;
    const kafka_edge_transport transport = kafka_edge_socket_transport(&socket);
    if (argc != 3 || kafka_sensor_flush(nullptr, nullptr, 0) != KAFKA_SENSOR_ERROR_NULL ||
        kafka_edge_init(&kafka, memory, sizeof memory, argv[1], &transport, kafka_edge_socket_clock) < 0 ||
        kafka_edge_start(kafka) < 0) {
        return 1;
    }
    kafka_edge_record command = {};
    command.topic = "commands";
    command.value = argv[2];
    command.value_size = std::strlen(argv[2]);
    kafka_edge_ticket ticket;
    int result = kafka_edge_produce(kafka, &command, &ticket);
    while (result >= 0 && (result = kafka_edge_check_delivery(kafka, &ticket)) == KAFKA_EDGE_PENDING) {
        uint32_t wait_ms;
        kafka_edge_process(kafka, &wait_ms);
        kafka_edge_socket_wait(&socket, wait_ms < 10 ? wait_ms : 10);
    }
    return result < 0;
}
