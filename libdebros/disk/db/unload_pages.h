/* The bytes of the file that unload.c reads. They come through SQLite's own descriptor:
 * to close a second one would end the locks of the process on that file. */
#ifndef DBR_DB_UNLOAD_PAGES_H
#define DBR_DB_UNLOAD_PAGES_H

#include <sqlite3.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

uint64_t dbr_unload_pages_size(sqlite3 *sql);
bool dbr_unload_pages_read(sqlite3 *sql, uint8_t *out, size_t len, uint64_t at);
/* See dbr_unload_has_pages(). It reads all pages. */
bool dbr_unload_pages_fit(sqlite3 *sql);

#endif
