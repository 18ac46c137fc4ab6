#include "format.h"

#include <string.h>

/* Writes the digits of `number` before `end`, and returns the first one. */
static const char *decimal(unsigned number, char *end) {
    do {
        *--end = (char)('0' + number % 10);
    } while ((number /= 10) != 0);
    return end;
}

size_t format_list(char *text, size_t capacity, const char *pattern, va_list arguments) {
    size_t length = 0;
    for (; *pattern != '\0'; pattern++) {
        char digits[3 * sizeof(unsigned)];
        const char *part = pattern, *end = pattern + 1;
        if (pattern[0] == '%' && pattern[1] == 'u') {
            part = decimal(va_arg(arguments, unsigned), digits + sizeof digits);
            end = digits + sizeof digits;
            pattern++;
        } else if (pattern[0] == '%' && pattern[1] == 's') {
            part = va_arg(arguments, const char *);
            end = part + strlen(part);
            pattern++;
        }
        for (; part != end; part++, length++) {
            if (length < capacity) {
                text[length] = *part;
            }
        }
    }
    text[length < capacity ? length : capacity - 1] = '\0';
    return length;
}

size_t format(char *text, size_t capacity, const char *pattern, ...) {
    va_list arguments;
    va_start(arguments, pattern);
    const size_t length = format_list(text, capacity, pattern, arguments);
    va_end(arguments);
    return length;
}
