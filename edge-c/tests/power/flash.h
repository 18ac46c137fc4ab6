/* NOR flash in the board's file. */

#ifndef FLASH_H
#define FLASH_H

#include <kafka_edge.h>

/* Its callbacks end the program if the store breaks a promise of kafka_edge_flash. */
extern const kafka_edge_flash nor_flash;

#endif
