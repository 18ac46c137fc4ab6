/**
 * @file
 * kafka-sensor: writes each reading to Kafka exactly once, through power cuts, without an allocator or global state.
 *
 * With CMake: add_subdirectory(edge-c EXCLUDE_FROM_ALL), and link kafka_edge::sensor. The variables
 * KAFKA_SENSOR_FLASH_PAGE_SIZE (4096) and KAFKA_SENSOR_FLASH_WORD_SIZE (8) must be multiples of the chip's sizes.
 *
 * Functions return KAFKA_SENSOR_OK, a positive code that they document, or a negative error.
 */

#ifndef KAFKA_SENSOR_H
#define KAFKA_SENSOR_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/** The bytes at the start of a sensor's memory that hold its state. The rest, usually 512 bytes, is its buffer. */
#define KAFKA_SENSOR_STATE_SIZE (1280 + 32 * sizeof(void *))
/** The bytes at the start of a subscription's memory that hold its state. The rest has to hold a command and 13 bytes. */
#define KAFKA_SENSOR_SUBSCRIPTION_SIZE (704 + 16 * sizeof(void *))

#define KAFKA_SENSOR_OK 0
#define KAFKA_SENSOR_COMMAND 1
#define KAFKA_SENSOR_SKIPPED 2

#define KAFKA_SENSOR_ERROR_NULL -301
#define KAFKA_SENSOR_ERROR_MISALIGNED -302
#define KAFKA_SENSOR_ERROR_NOT_A_SENSOR -303
#define KAFKA_SENSOR_ERROR_NOT_SUBSCRIBED -304
#define KAFKA_SENSOR_ERROR_IN_CALLBACK -305
#define KAFKA_SENSOR_ERROR_UTF8 -306
#define KAFKA_SENSOR_ERROR_ARGUMENT -307
#define KAFKA_SENSOR_ERROR_MEMORY -308
#define KAFKA_SENSOR_ERROR_BOOTSTRAP -309
#define KAFKA_SENSOR_ERROR_TOPIC_NAME -310
#define KAFKA_SENSOR_ERROR_FLASH_GEOMETRY -311
#define KAFKA_SENSOR_ERROR_FOREIGN_DATA -312
#define KAFKA_SENSOR_ERROR_NEWER_FORMAT -313
#define KAFKA_SENSOR_ERROR_FLASH -314
#define KAFKA_SENSOR_ERROR_FULL -315
#define KAFKA_SENSOR_ERROR_TOO_LARGE -316
#define KAFKA_SENSOR_ERROR_PENDING -317
#define KAFKA_SENSOR_ERROR_UNREACHABLE -318
#define KAFKA_SENSOR_ERROR_DISCONNECTED -319
#define KAFKA_SENSOR_ERROR_TIMED_OUT -320
#define KAFKA_SENSOR_ERROR_THROTTLED -321
#define KAFKA_SENSOR_ERROR_BROKER -322
#define KAFKA_SENSOR_ERROR_UNSUPPORTED_API -323
#define KAFKA_SENSOR_ERROR_MALFORMED -324
#define KAFKA_SENSOR_ERROR_SASL -325
#define KAFKA_SENSOR_ERROR_OTHER -399

#define KAFKA_SENSOR_SKIP_TOO_LARGE 1
#define KAFKA_SENSOR_SKIP_COMPRESSED 2
#define KAFKA_SENSOR_SKIP_CORRUPT 3
#define KAFKA_SENSOR_SKIP_TOMBSTONE 4
#define KAFKA_SENSOR_SKIP_DELETED 5
#define KAFKA_SENSOR_SKIP_RECREATED 6
#define KAFKA_SENSOR_SKIP_TRUNCATED 7

#define KAFKA_SENSOR_DOUBT_SEARCH_LIMIT 1
#define KAFKA_SENSOR_DOUBT_UNREADABLE 2
#define KAFKA_SENSOR_DOUBT_LOG_GAP 3
#define KAFKA_SENSOR_DOUBT_TARGET_CHANGED 4
#define KAFKA_SENSOR_DOUBT_BATCH_BROKEN 5
#define KAFKA_SENSOR_DOUBT_OUT_OF_SEQUENCE 6
#define KAFKA_SENSOR_DOUBT_INHERITED 7
#define KAFKA_SENSOR_DOUBT_STATE_LOST 8
#define KAFKA_SENSOR_DOUBT_OLD_BROKER 9

/** A sensor. It lies in the memory that kafka_sensor_open() was given. */
typedef struct kafka_sensor kafka_sensor;

/** The settings. The first four fields are required. In any other, zero means the default. */
typedef struct kafka_sensor_config {
    const char *bootstrap;
    const char *topic;
    const void *key;
    size_t key_size;
    const void *device_id;
    size_t device_id_size;
    uint32_t partition;
    bool has_partition;
    bool drop_oldest;
    uint32_t producer_id_expiration_ms;
    uint32_t max_search_bytes;
    uint32_t request_timeout_ms;
} kafka_sensor_config;

/** A region of NOR flash. Offsets are relative to its start. Callbacks return 0 for success. Buffers are aligned to 4 bytes. */
typedef struct kafka_sensor_flash {
    void *context;
    uint32_t size;
    uint32_t page_size;
    uint32_t word_size;
    int (*read)(void *context, uint32_t offset, uint8_t *buffer, size_t size);
    int (*write)(void *context, uint32_t offset, const uint8_t *bytes, size_t size);
    int (*erase)(void *context, uint32_t offset, uint32_t size);
} kafka_sensor_flash;

/** A link that has one connection at a time, and tells the time. Callbacks block for at most `timeout_ms`, which is never 0. */
typedef struct kafka_sensor_modem {
    void *context;
    /** Opens a connection. Returns 0, or any other number for a failure. */
    int (*connect)(void *context, const char *host, uint16_t port, uint32_t timeout_ms);
    /** Sends 1 to `size` bytes without holding any back, and returns their number. Any other result ends the connection. */
    int (*write)(void *context, const uint8_t *bytes, size_t size, uint32_t timeout_ms);
    /** Returns the number of bytes read, 0 if none have arrived, or a negative number if the connection has ended. */
    int (*read)(void *context, uint8_t *buffer, size_t size, uint32_t timeout_ms);
    /** Closes the connection. It is called once after each `connect`, also if that has failed. */
    void (*close)(void *context);
    /** Waits for `ms` milliseconds, which may be 0. */
    void (*sleep)(void *context, uint32_t ms);
    /** Returns a count of milliseconds that may start anywhere and wrap. */
    uint32_t (*now_ms)(void *context);
    /** Returns the milliseconds since 1970, or 0 if they are not known. It may be NULL. */
    int64_t (*unix_ms)(void *context);
} kafka_sensor_modem;

/** Fills `buffer` with random bytes. Returns 0, or any other number for a failure. */
typedef int (*kafka_sensor_random_callback)(void *context, uint8_t *buffer, size_t size);

/** A command. It points into the memory of the subscription, and is valid until the next kafka_sensor_receive(). */
typedef struct kafka_sensor_command {
    int64_t offset;
    const void *key;
    size_t key_size;
    const void *value;
    size_t value_size;
    /** A KAFKA_SENSOR_SKIP_*, or 0. */
    int skip;
} kafka_sensor_command;

/** The fate of all records that the store has ever taken. */
typedef struct kafka_sensor_status {
    uint32_t waiting;
    uint32_t delivered;
    uint32_t refused;
    uint32_t dropped;
    uint32_t lost;
    uint32_t uncertain;
    /** The KAFKA_SENSOR_ERROR_* for which records or commands wait, or KAFKA_SENSOR_OK. */
    int cause;
    /** Kafka's error code for KAFKA_SENSOR_ERROR_BROKER, its API key for _UNSUPPORTED_API, and otherwise 0. */
    int detail;
    /** Kafka's error code for the newest refused record, or 0. */
    int refusal;
    /** The KAFKA_SENSOR_DOUBT_* of the newest uncertain records, or 0. */
    int doubt;
} kafka_sensor_status;

#ifdef __cplusplus
extern "C" {
#endif

/** Returns a line of English for any code. */
const char *kafka_sensor_code_text(int code);

/** Opens the store. `memory` is aligned to 8 bytes. Both structs are copied, but what they point to must stay valid. */
int kafka_sensor_open(kafka_sensor **sensor, void *memory, size_t size, const kafka_sensor_config *config,
                      const kafka_sensor_flash *flash);

/** Erases the region, whatever it holds. */
int kafka_sensor_erase(const kafka_sensor_flash *flash);

/** Authenticates with PLAIN. The strings must stay valid. */
int kafka_sensor_set_sasl_plain(kafka_sensor *sensor, const char *username, const char *password);

/** Authenticates with SCRAM-SHA-256. The strings must stay valid. */
int kafka_sensor_set_sasl_scram_sha256(kafka_sensor *sensor, const char *username, const char *password,
                                       kafka_sensor_random_callback random, void *context);

/** Stores a record. It is in flash when this returns KAFKA_SENSOR_OK. */
int kafka_sensor_send(kafka_sensor *sensor, const void *value, size_t size);

/** Stores a record with the time of its measurement. */
int kafka_sensor_send_at(kafka_sensor *sensor, const void *value, size_t size, int64_t unix_ms);

/** Connects, delivers the waiting records, and closes the connection. The power may go afterwards, also after an error. */
int kafka_sensor_flush(kafka_sensor *sensor, const kafka_sensor_modem *modem, uint32_t timeout_ms);

/** Chooses the partition with the commands. `memory` is aligned to 8 bytes. A `max_batch_bytes` of 0 means 64 KiB. */
int kafka_sensor_subscribe(kafka_sensor *sensor, void *memory, size_t size, const char *topic, uint32_t partition,
                           uint32_t max_batch_bytes);

/**
 * Delivers the waiting records, and returns KAFKA_SENSOR_COMMAND or KAFKA_SENSOR_SKIPPED with the connection still open. After
 * KAFKA_SENSOR_OK, no record or command is left. After that or an error, the connection is closed.
 */
int kafka_sensor_receive(kafka_sensor *sensor, const kafka_sensor_modem *modem, uint32_t timeout_ms,
                         kafka_sensor_command *command);

/** Saves in flash that the commands up to the last one received are done. */
int kafka_sensor_confirm(kafka_sensor *sensor);

/** Sets `*status`. */
int kafka_sensor_get_status(kafka_sensor *sensor, kafka_sensor_status *status);

#ifdef __cplusplus
}
#endif

#endif /* KAFKA_SENSOR_H */
