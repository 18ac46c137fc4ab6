/* The flash and the modem in the form that kafka-sensor takes. */

#ifndef PORTS_H
#define PORTS_H

#include <kafka_sensor.h>

/* The store's pages in the board's flash. */
extern const kafka_sensor_flash flash_port;

/* The BG95 on the board's serial line. Its context is a `bg95`. */
extern const kafka_sensor_modem modem_port;

#endif
