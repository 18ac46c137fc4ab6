/*
 * The latency of a real network. On loopback, a response often arrives within the kafka_edge_process() that has sent
 * its request, so the device would never see a batch in flight.
 */

#ifndef LATENCY_H
#define LATENCY_H

#include <kafka_edge.h>

/* Returns a transport over `inner` that, once it has sent, receives nothing until latency_elapse(). */
kafka_edge_transport latency_transport(kafka_edge_transport inner);

void latency_elapse(void);

#endif
