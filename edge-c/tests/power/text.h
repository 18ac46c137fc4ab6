/* Formatting and the log. They do without printf(), for which newlib links malloc(). */

#ifndef TEXT_H
#define TEXT_H

#include <stddef.h>
#include <stdint.h>

/* A string that ends with a NUL. Zero is the empty one. */
typedef struct text {
    size_t size;
    char bytes[320];
} text;

/* These append as much as fits. */
void text_add(text *self, const char *string);
void text_add_number(text *self, uint64_t number);

/* Logs a line with the event and `count` numbers. bench/Ledger.java reads them. */
void log_numbers(const char *event, const uint64_t *numbers, size_t count);
void log_number(const char *event, uint64_t number);

/* Logs a line with the event and a text. */
void log_text(const char *event, const char *detail);

/* Logs the reason, and ends the program. */
__attribute__((noreturn)) void fail(const char *reason);

#endif
