/* The syntax of AT commands and their responses. Deadlines are values of serial_now(). */

#ifndef AT_H
#define AT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Splits the modem's output into lines. It starts as all zeros. */
typedef struct at_reader {
    /* The last complete line, or the beginning of the next one. Longer lines are truncated. */
    char line[40];
    /* The length of the incomplete line. */
    size_t size;
} at_reader;

/* Sends a command that is formatted as by format(). Returns `false` if it is too long, or the modem does not take it.
 */
__attribute__((format(printf, 1, 2))) bool at_send(const char *pattern, ...);

/* Returns `true` if `text` can be sent in quotes. Otherwise, it could end the command and start another one. */
bool at_is_quotable(const char *text);

/* Reads the next line that is not empty. The prompt ">" counts as a line. Returns `false` at the deadline. */
bool at_read_line(at_reader *self, uint64_t deadline);

/* Reads `size` bytes of binary data. Returns `false` at the deadline. */
bool at_read_data(uint8_t *buffer, size_t size, uint64_t deadline);

/* Discards the modem's output until it pauses for `quiet_ms`. Returns `false` if it still sends at the deadline. */
bool at_discard(at_reader *self, uint32_t quiet_ms, uint64_t deadline);

/* Returns `true` if the line begins with `prefix`. */
bool at_begins(const at_reader *self, const char *prefix);

/* Returns `true` if the line is a result code, which ends a response. */
bool at_is_final(const at_reader *self);

/* Returns the parameter at `index` after the line's colon, or -1 unless that is a number of up to five digits. */
int32_t at_number(const at_reader *self, unsigned index);

#endif
