/* Text for people in buffers with a fixed size. */
#ifndef DBR_BASE_TEXT_H
#define DBR_BASE_TEXT_H

#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>

/* vsnprintf that always ends the text with a NUL. If the text is too long, it is cut
 * between two UTF-8 characters. Returns the length. */
#ifdef __GNUC__
__attribute__((format(printf, 3, 0)))
#endif
size_t
dbr_text_format(char *out, size_t cap, const char *format, va_list args);

/* Whether the bytes are UTF-8 without a NUL. */
bool dbr_text_is_plain(const void *data, size_t len);

/* Makes `text` one line of valid UTF-8 that cannot control a terminal: control characters
 * (C0, DEL, C1) become spaces, and invalid bytes become '?'. */
void dbr_text_clean(char *text);
/* A NUL must follow the `len` bytes. */
bool dbr_text_is_utf8(const char *text, size_t len);

#endif
