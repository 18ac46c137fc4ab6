#include "at.h"

#include "format.h"
#include "serial.h"

#include <string.h>

bool at_send(const char *pattern, ...) {
    /* This leaves 128 bytes for a host name. */
    char command[160];
    va_list arguments;
    va_start(arguments, pattern);
    const size_t length = format_list(command, sizeof command, pattern, arguments);
    va_end(arguments);
    if (length >= sizeof command) {
        return false;
    }
    command[length] = '\r';
    return serial_write((const uint8_t *)command, length + 1);
}

bool at_is_quotable(const char *text) {
    for (; *text != '\0'; text++) {
        if (*text < ' ' || *text > '~' || *text == '"' || *text == '\\') {
            return false;
        }
    }
    return true;
}

bool at_read_line(at_reader *self, uint64_t deadline) {
    for (int byte; (byte = serial_read(deadline)) >= 0;) {
        const bool is_prompt = byte == '>' && self->size == 0;
        /* A space follows the prompt. */
        const bool is_blank = byte < ' ' || (byte == ' ' && self->size == 0);
        if (!is_blank && self->size < sizeof self->line - 1) {
            self->line[self->size++] = (char)byte;
            self->line[self->size] = '\0';
        }
        if (is_prompt || (byte == '\n' && self->size > 0)) {
            self->size = 0;
            return true;
        }
        /* Noise on the line must not keep the caller here. */
        if (serial_now() > deadline) {
            break;
        }
    }
    return false;
}

bool at_read_data(uint8_t *buffer, size_t size, uint64_t deadline) {
    for (size_t i = 0; i < size; i++) {
        const int byte = serial_read(deadline);
        if (byte < 0) {
            return false;
        }
        buffer[i] = (uint8_t)byte;
    }
    return true;
}

bool at_discard(at_reader *self, uint32_t quiet_ms, uint64_t deadline) {
    self->size = 0;
    while (serial_read(serial_now() + quiet_ms) >= 0) {
        if (serial_now() > deadline) {
            return false;
        }
    }
    return true;
}

bool at_begins(const at_reader *self, const char *prefix) {
    return strncmp(self->line, prefix, strlen(prefix)) == 0;
}

bool at_is_final(const at_reader *self) {
    return at_begins(self, "OK") || at_begins(self, "ERROR") || at_begins(self, "+CME ERROR") ||
           at_begins(self, "SEND ");
}

int32_t at_number(const at_reader *self, unsigned index) {
    const char *at = strchr(self->line, ':');
    for (; at != NULL && index > 0; index--) {
        at = strchr(at + 1, ',');
    }
    if (at == NULL) {
        return -1;
    }
    at += at[1] == ' ' ? 2 : 1;
    int32_t number = 0;
    size_t digits = 0;
    for (; digits < 5 && at[digits] >= '0' && at[digits] <= '9'; digits++) {
        number = 10 * number + (at[digits] - '0');
    }
    return digits > 0 && (at[digits] == ',' || at[digits] == '\0') ? number : -1;
}
