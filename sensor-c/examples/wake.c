/* One wake of a sensor: it stores a reading, delivers all that wait, and prints the commands that have arrived. */
#include "board.h"
#include <stdio.h>

static uint64_t memory[(KAFKA_SENSOR_STATE_SIZE + 512) / 8];
static uint64_t subscription[(KAFKA_SENSOR_SUBSCRIPTION_SIZE + 2048) / 8];

static int check(int result) {
    if (result < 0) {
        fprintf(stderr, "%s\n", kafka_sensor_code_text(result));
    }
    return result;
}

int main(int argc, char **argv) {
    /* The key is also the device id, so each device of a fleet needs its own. */
    const kafka_sensor_config config = {
        .bootstrap = argc > 1 ? argv[1] : "localhost:9092", .topic = "readings", .key = "boiler-7", .key_size = 8};
    kafka_sensor *sensor;
    if (check(kafka_sensor_open(&sensor, memory, sizeof memory, &config, &board_flash)) < 0 ||
        check(kafka_sensor_subscribe(sensor, subscription, sizeof subscription, "commands", 0, 0)) < 0) {
        return 1;
    }
    check(kafka_sensor_send(sensor, "20.5", 4)); /* Go on after an error, since only delivery empties a full store. */

    int result;
    kafka_sensor_command command;
    while ((result = check(kafka_sensor_receive(sensor, &board_modem, 60000, &command))) > 0) {
        if (result == KAFKA_SENSOR_COMMAND) {
            printf("command: %.*s\n", (int)command.value_size, (const char *)command.value);
        } else {
            printf("commands were skipped, for reason %d\n", command.skip);
        }
        check(kafka_sensor_confirm(sensor));
    }
    kafka_sensor_status status;
    kafka_sensor_get_status(sensor, &status);
    if (result == KAFKA_SENSOR_ERROR_BROKER) {
        fprintf(stderr, "`kafka-codec errors %d` explains it\n", status.detail);
    }
    printf("%lu delivered, %lu waiting\n", (unsigned long)status.delivered, (unsigned long)status.waiting);
    return result < 0; /* The power may go, also after an error. */
}
