/* The checksum that ends each page of a database file: SQLite leaves the last bytes of a
 * page alone ("reserved bytes" in the header of its file format). It covers the page and
 * its number, so a page of another place does not pass for this one. */
#ifndef DBR_VFS_PAGE_H
#define DBR_VFS_PAGE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define DBR_PAGE_SIZE     4096u
#define DBR_PAGE_RESERVED 8 /* le32 CRC-32C, "DBP1" */

/* CRC-32C of its number and of all but the reserved bytes. `number` counts from 1. */
uint32_t dbr_page_checksum(const uint8_t page[DBR_PAGE_SIZE], uint32_t number);
void dbr_page_seal(uint8_t page[DBR_PAGE_SIZE], uint32_t number);
bool dbr_page_ok(const uint8_t page[DBR_PAGE_SIZE], uint32_t number);

static inline uint32_t dbr_page_checksum_at(const uint8_t le32[4])
{
    return (uint32_t)le32[0] | (uint32_t)le32[1] << 8 | (uint32_t)le32[2] << 16 |
           (uint32_t)le32[3] << 24;
}

/* The checksum that the page says it has. */
static inline uint32_t dbr_page_stored_checksum(const uint8_t page[DBR_PAGE_SIZE])
{
    return dbr_page_checksum_at(page + DBR_PAGE_SIZE - DBR_PAGE_RESERVED);
}

/* Page 1 says which version of the format a writer must know. In the node's files it is
 * one that no SQLite knows: other programs read them, and cannot write. The node's own
 * SQLite and copies for other members have the real one. The checksum is the same for
 * both, so that this one byte can change in its place. */
#define DBR_PAGE_WRITER  18 /* its place */
#define DBR_PAGE_OPEN    2  /* a WAL */
#define DBR_PAGE_GUARDED 3
void dbr_page_guard(uint8_t page[DBR_PAGE_SIZE], uint32_t number);
/* Of what was read at any place of a database or its WAL. */
void dbr_page_unguard(uint8_t *data, size_t len);

/* Whether these first bytes of a file are those of a backup or of any other database that
 * no member uses. One damaged byte of a member's file is not enough for that. */
bool dbr_page_is_foreign(const uint8_t *data, size_t len);

#endif
