/* The portable part of the device. */

#ifndef DEVICE_H
#define DEVICE_H

#include <kafka_edge.h>

/*
 * Produces and consumes until it has taken RECORDS records, and kafka_edge_finish() has no work left. The arguments
 * after the program's name are BROKERS TOPIC RECORDS SEED MOMENT COUNT. For the last two, see power_stall_at().
 */
void device_run(int argc, char **argv);

#endif
