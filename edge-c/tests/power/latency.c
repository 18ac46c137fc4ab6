#include "latency.h"

static kafka_edge_transport wrapped;
static bool has_sent;

static int latency_send(void *context, const uint8_t *bytes, size_t size) {
    has_sent = true;
    return wrapped.send(context, bytes, size);
}

static int latency_receive(void *context, uint8_t *buffer, size_t size) {
    return has_sent ? 0 : wrapped.receive(context, buffer, size);
}

kafka_edge_transport latency_transport(kafka_edge_transport inner) {
    wrapped = inner;
    inner.send = latency_send;
    inner.receive = latency_receive;
    return inner;
}

void latency_elapse(void) {
    has_sent = false;
}
