/* The portable part of the device. */

#ifndef DEVICE_H
#define DEVICE_H

#include <kafka_edge.h>

/*
 * Produces and consumes until the topic has RECORDS records, and all are consumed. The arguments after the program's
 * name are BROKERS TOPIC RECORDS SEED MOMENT COUNT. For the last two, see power_stall_at().
 */
void device_run(int argc, char **argv);

#endif
