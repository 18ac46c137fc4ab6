#include "text.h"

#include "board.h"

void text_add(text *self, const char *string) {
    while (*string != '\0' && self->size < sizeof self->bytes - 1) {
        self->bytes[self->size++] = *string++;
    }
    self->bytes[self->size] = '\0';
}

void text_add_number(text *self, uint64_t number) {
    char digits[sizeof "18446744073709551615"] = "";
    char *first = &digits[sizeof digits - 1];
    do {
        *--first = (char)('0' + number % 10);
        number /= 10;
    } while (number > 0);
    text_add(self, first);
}

static void print_line(text *line) {
    line->bytes[line->size] = '\n';
    board_print(line->bytes, line->size + 1);
}

void log_numbers(const char *event, const uint64_t *numbers, size_t count) {
    text line = {0};
    text_add(&line, event);
    for (size_t i = 0; i < count; i++) {
        text_add(&line, " ");
        text_add_number(&line, numbers[i]);
    }
    print_line(&line);
}

void log_number(const char *event, uint64_t number) {
    log_numbers(event, &number, 1);
}

void log_text(const char *event, const char *detail) {
    text line = {0};
    text_add(&line, event);
    text_add(&line, " ");
    text_add(&line, detail);
    print_line(&line);
}

void fail(const char *reason) {
    log_text("failed", reason);
    board_exit(1);
}
