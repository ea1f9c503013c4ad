/* Reads the bytes of a key from a file or a pipe. */
#ifndef DBR_RUNTIME_KEY_SOURCE_H
#define DBR_RUNTIME_KEY_SOURCE_H

#include "debros.h"

#define DBR_KEY_SOURCE_MAX 1024 /* larger than any form of a key, with white space */

struct dbr_key_bytes {
    size_t len;
    char data[DBR_KEY_SOURCE_MAX + 1]; /* with a NUL */
};

/* A pipe that this process has emptied gives the same bytes again, so that all
 * connections of a program can name it. Returns false and sets errno if it fails. */
bool dbr_key_source_read(struct dbr_key_bytes *out, const char *path);

#endif
