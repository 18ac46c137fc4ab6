// A C++ program finds the functions of each header.
#include <kafka_edge_mbedtls.h>
#include <kafka_edge_socket.h>

int main() {
    static uint64_t memory[4096];
    kafka_edge_socket socket;
    kafka_edge_mbedtls tls;
    mbedtls_ssl_config config;
    mbedtls_ssl_config_init(&config);
    const kafka_edge_transport tcp = kafka_edge_socket_transport(&socket);
    const kafka_edge_transport transport = kafka_edge_mbedtls_transport(&tls, &config, &tcp);
    kafka_edge *kafka = nullptr;
    kafka_edge_init(&kafka, memory, sizeof memory, "SSL://localhost:9093", &transport, kafka_edge_socket_clock);
    return kafka_edge_start(kafka) == KAFKA_EDGE_OK && kafka_edge_close(kafka) == KAFKA_EDGE_OK ? 0 : 1;
}
