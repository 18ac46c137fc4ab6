/* The drivers that a device has to bring. board.c has them for a host. */
#ifndef BOARD_H
#define BOARD_H

#include <kafka_sensor.h>

extern const kafka_sensor_flash board_flash;
extern const kafka_sensor_modem board_modem;

#endif
