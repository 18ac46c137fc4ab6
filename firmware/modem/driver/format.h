/* A small vsnprintf(), since that of newlib links malloc(). */

#ifndef FORMAT_H
#define FORMAT_H

#include <stdarg.h>
#include <stddef.h>

/*
 * Formats `pattern`, which may contain %u and %s, into `text`. `capacity` includes the NUL, and must not be 0.
 * Returns the length of the whole result. If that is `capacity` or more, `text` has only its beginning.
 */
size_t format_list(char *text, size_t capacity, const char *pattern, va_list arguments);

/* Calls format_list() with the arguments after `pattern`. */
__attribute__((format(printf, 3, 4))) size_t format(char *text, size_t capacity, const char *pattern, ...);

#endif
