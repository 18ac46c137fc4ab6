/* A device that wakes, stores readings, delivers them, and obeys its commands. CMakeLists.txt has its settings. */

#include "bg95.h"
#include "board.h"
#include "format.h"
#include "ports.h"
#include "serial.h"

#include <string.h>

enum { READINGS_PER_WAKE = 2, MAX_COMMAND = 64 };

enum {
    ATTACH_MS = 180000,
    /* This limits each call of the driver, which allows 150 s to connect after some commands of setup. */
    REQUEST_MS = 160000,
    /* This covers two slow connections, to a bootstrap broker and to the leader, with a slow send and fetch on each. */
    RECEIVE_MS = 600000,
};

static const kafka_sensor_config config = {.bootstrap = BROKERS,
                                           .topic = TOPIC,
                                           .key = DEVICE,
                                           .key_size = sizeof DEVICE - 1,
                                           .request_timeout_ms = REQUEST_MS};

static kafka_sensor *sensor;

/* bench/Ledger.java reads these lines. */
__attribute__((format(printf, 1, 2))) static void log_line(const char *pattern, ...) {
    char line[128];
    va_list arguments;
    va_start(arguments, pattern);
    (void)format_list(line, sizeof line - 1, pattern, arguments);
    va_end(arguments);
    board_log(strcat(line, "\n"));
}

static void require(int code) {
    if (code != KAFKA_SENSOR_OK) {
        log_line("error: %s", kafka_sensor_code_text(code));
        board_halt();
    }
}

static kafka_sensor_status status(void) {
    kafka_sensor_status result;
    require(kafka_sensor_get_status(sensor, &result));
    return result;
}

/* Stores a reading, which is a serial number and, in place of a measurement, the uptime. */
static void measure(void) {
    /* A reset may have interrupted the last send. The store's counts tell whether it has stored its reading. */
    const kafka_sensor_status counts = status();
    const unsigned number = counts.waiting + counts.delivered + counts.refused + counts.dropped + counts.lost;
    char reading[24];
    const size_t size = format(reading, sizeof reading, "%u %u", number, (unsigned)serial_now());
    const int code = kafka_sensor_send(sensor, reading, size);
    if (code == KAFKA_SENSOR_OK) {
        log_line("stored %s", reading);
    } else {
        log_line("not stored: %s", kafka_sensor_code_text(code));
    }
}

/* A real device acts here. After a reset, it may get the same command again, so commands should state absolute values.
 */
static void obey(const kafka_sensor_command *command) {
    char text[MAX_COMMAND + 1] = "";
    if (command->value_size > 0) {
        memcpy(text, command->value, command->value_size < MAX_COMMAND ? command->value_size : MAX_COMMAND);
    }
    log_line("obeyed %u %s", (unsigned)command->offset, text);
}

/* Delivers the readings, and handles the commands until there are no more. */
static int exchange(void) {
    for (;;) {
        kafka_sensor_command command;
        const int code = kafka_sensor_receive(sensor, &modem_port, RECEIVE_MS, &command);
        if (code == KAFKA_SENSOR_COMMAND) {
            obey(&command);
        } else if (code == KAFKA_SENSOR_SKIPPED) {
            log_line("skipped %u %u", (unsigned)command.offset, (unsigned)command.skip);
        } else {
            return code;
        }
        require(kafka_sensor_confirm(sensor));
        log_line("confirmed");
    }
}

static void wake(void) {
    bg95 *modem = modem_port.context;
    for (unsigned i = 0; i < READINGS_PER_WAKE; i++) {
        measure();
    }
    if (!bg95_attach(modem, ATTACH_MS)) {
        log_line("offline: the modem has no network");
        return;
    }
    const int code = exchange();
    if (code != KAFKA_SENSOR_OK) {
        log_line("offline: modem code %u: %s", (unsigned)modem->open_error, kafka_sensor_code_text(code));
        return;
    }
    const kafka_sensor_status counts = status();
    log_line("done: %u delivered, %u uncertain, %u failed", (unsigned)counts.delivered, (unsigned)counts.uncertain,
             (unsigned)(counts.refused + counts.dropped + counts.lost));
}

void app_run(void) {
    static uint64_t memory[(KAFKA_SENSOR_STATE_SIZE + 512) / 8];
    static uint64_t subscription[(KAFKA_SENSOR_SUBSCRIPTION_SIZE + MAX_COMMAND + 16) / 8];
    log_line("started");
    require(kafka_sensor_open(&sensor, memory, sizeof memory, &config, &flash_port));
    require(kafka_sensor_set_sasl_plain(sensor, USERNAME, PASSWORD));
    require(kafka_sensor_subscribe(sensor, subscription, sizeof subscription, "commands-" DEVICE, 0, 0));
    for (;;) {
        wake();
        board_sleep(INTERVAL_MS);
    }
}
