/* memmem() in linear time. Windows has none, and macOS does not promise that time. */
#ifndef DBR_OS_SEARCH_H
#define DBR_OS_SEARCH_H

#include "debros.h"

/* The first place of `needle`, which is not empty; or NULL. */
const uint8_t *dbr_search(debros_bytes text, debros_bytes needle);
/* The same without the C library's function. */
const uint8_t *dbr_search_portable(debros_bytes text, debros_bytes needle);

#endif
