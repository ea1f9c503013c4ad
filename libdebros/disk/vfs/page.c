#include "vfs/page.h"

#include <string.h>

#include "crypto/hash.h"

#define BODY (DBR_PAGE_SIZE - DBR_PAGE_RESERVED)

/* SQLite's file format, "The Database Header". */
#define HEADER_SIZE   100
#define READER        19
#define RESERVED_SIZE 20
#define WITHOUT_WAL   1

static const uint8_t magic[4] = {'D', 'B', 'P', '1'};
static const char first[] = "SQLite format 3";

uint32_t dbr_page_checksum(const uint8_t page[DBR_PAGE_SIZE], uint32_t number)
{
    uint8_t place[4];
    for (size_t i = 0; i < 4; i++) {
        place[i] = (uint8_t)(number >> (8 * i));
    }
    uint8_t head[DBR_PAGE_WRITER + 1];
    memcpy(head, page, sizeof(head));
    if (number == 1 && head[DBR_PAGE_WRITER] == DBR_PAGE_GUARDED) {
        head[DBR_PAGE_WRITER] = DBR_PAGE_OPEN;
    }
    uint32_t crc = dbr_crc32c(dbr_crc32c(0, place, sizeof(place)), head, sizeof(head));
    return dbr_crc32c(crc, page + sizeof(head), BODY - sizeof(head));
}

static void tail_of(uint8_t out[DBR_PAGE_RESERVED], const uint8_t *page, uint32_t number)
{
    uint32_t crc = dbr_page_checksum(page, number);
    for (size_t i = 0; i < 4; i++) {
        out[i] = (uint8_t)(crc >> (8 * i));
    }
    memcpy(out + 4, magic, sizeof(magic));
}

void dbr_page_seal(uint8_t page[DBR_PAGE_SIZE], uint32_t number)
{
    tail_of(page + BODY, page, number);
}

bool dbr_page_ok(const uint8_t page[DBR_PAGE_SIZE], uint32_t number)
{
    uint8_t tail[DBR_PAGE_RESERVED];
    tail_of(tail, page, number);
    return memcmp(tail, page + BODY, sizeof(tail)) == 0;
}

void dbr_page_guard(uint8_t page[DBR_PAGE_SIZE], uint32_t number)
{
    if (number == 1 && page[DBR_PAGE_WRITER] == DBR_PAGE_OPEN) {
        page[DBR_PAGE_WRITER] = DBR_PAGE_GUARDED;
    }
}

void dbr_page_unguard(uint8_t *data, size_t len)
{
    /* No other page begins so: the first bytes of each are its kind, or a page's number
     * that only a database of 5 TB has. */
    if (len > DBR_PAGE_WRITER && memcmp(data, first, sizeof(first)) == 0 &&
        data[DBR_PAGE_WRITER] == DBR_PAGE_GUARDED) {
        data[DBR_PAGE_WRITER] = DBR_PAGE_OPEN;
    }
}

bool dbr_page_is_foreign(const uint8_t *data, size_t len)
{
    if (len < HEADER_SIZE || memcmp(data, first, sizeof(first)) != 0) {
        return false;
    }
    bool is_sealed =
        len >= DBR_PAGE_SIZE &&
        memcmp(data + DBR_PAGE_SIZE - sizeof(magic), magic, sizeof(magic)) == 0;
    return (data[DBR_PAGE_WRITER] == WITHOUT_WAL && data[READER] == WITHOUT_WAL) ||
           (data[RESERVED_SIZE] != DBR_PAGE_RESERVED && !is_sealed);
}
