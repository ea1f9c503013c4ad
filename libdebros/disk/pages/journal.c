#include "pages/journal.h"

#include <sqlite3.h>
#include <string.h>

#include "base/reader.h"
#include "pages/pages.h"
#include "vfs/page.h"

/* A record: be32 number, the page, be32 checksum. */
#define NUMBER_SIZE   4u
#define CHECKSUM_AT   (NUMBER_SIZE + DBR_PAGE_SIZE)
#define RECORD_SIZE   (CHECKSUM_AT + 4u)
#define CHECKSUM_STEP 200 /* between the bytes that it adds */
#define HEAD_NONCE    12  /* be32: it begins with this */

#define PAGE1_VERSION 18 /* of the file format, for writers and for readers */
#define NO_WAL        1
#define HAS_WAL       2

void dbr_journal_hide_wal(uint8_t *part, size_t from, size_t len)
{
    for (size_t i = PAGE1_VERSION; i < PAGE1_VERSION + 2; i++) {
        if (i >= from && i < from + len) {
            part[i - from] = NO_WAL;
        }
    }
}

void dbr_journal_show_wal(uint8_t *first_page)
{
    memset(first_page + PAGE1_VERSION, HAS_WAL, 2);
}

void dbr_journal_init(struct dbr_journal *journal, struct dbr_pages *pages)
{
    *journal = (struct dbr_journal){.pages = pages};
    dbr_scratch_init(&journal->bytes, pages->side);
}

void dbr_journal_clear(struct dbr_journal *journal)
{
    dbr_scratch_clear(&journal->bytes);
    journal->size = 0;
}

static size_t place_in_record(uint64_t offset)
{
    return (size_t)((offset - DBR_JOURNAL_HEAD) % RECORD_SIZE);
}

/* Where the number of the record at `offset` is kept. */
static uint64_t number_at(uint64_t offset)
{
    return DBR_JOURNAL_HEAD + (offset - DBR_JOURNAL_HEAD) / RECORD_SIZE * NUMBER_SIZE;
}

/* SQLite writes the three fields one by one. */
static int write_field(struct dbr_journal *journal, const void *data, size_t len,
                       uint64_t offset)
{
    size_t at = place_in_record(offset);
    if (at == 0 && len == NUMBER_SIZE) {
        return dbr_scratch_write(&journal->bytes, data, len, number_at(offset));
    }
    bool is_field = (at == NUMBER_SIZE && len == DBR_PAGE_SIZE) ||
                    (at == CHECKSUM_AT && at + len == RECORD_SIZE);
    return is_field ? SQLITE_OK : SQLITE_IOERR_WRITE;
}

int dbr_journal_write(struct dbr_journal *journal, const void *data, size_t len,
                      uint64_t offset)
{
    int rc = SQLITE_IOERR_WRITE;
    if (!journal->has_only_numbers || offset + len <= DBR_JOURNAL_HEAD) {
        rc = dbr_scratch_write(&journal->bytes, data, len, offset);
    } else if (offset >= DBR_JOURNAL_HEAD) {
        rc = write_field(journal, data, len, offset);
    }
    if (rc == SQLITE_OK && offset + len > journal->size) {
        journal->size = offset + len;
    }
    return rc;
}

static int read_be32(struct dbr_journal *journal, uint64_t offset, uint32_t *out)
{
    uint8_t bytes[4] = {0};
    struct dbr_reader r;
    int rc = dbr_scratch_read(&journal->bytes, bytes, sizeof(bytes), offset);
    dbr_reader_init(&r, dbr_bytes(bytes, sizeof(bytes)));
    *out = dbr_reader_be32(&r);
    return rc;
}

/* The checksum is counted anew. SQLite's cache can differ from the file in a free page,
 * and a wrong checksum would end the rollback there. */
static int make_record(struct dbr_journal *journal, uint64_t offset,
                       uint8_t out[RECORD_SIZE])
{
    uint8_t *page = out + NUMBER_SIZE;
    uint32_t number = 0;
    uint32_t sum = 0;
    int rc = read_be32(journal, number_at(offset), &number);
    rc = rc == SQLITE_OK ? read_be32(journal, HEAD_NONCE, &sum) : rc;
    rc = rc == SQLITE_OK ? dbr_pages_get(journal->pages, DBR_PAGES_NEWEST, number, page)
                         : rc;
    if (rc != SQLITE_OK) {
        return rc;
    }
    if (number == 1) {
        dbr_journal_hide_wal(page, 0, DBR_PAGE_SIZE);
    }
    for (int i = (int)DBR_PAGE_SIZE - CHECKSUM_STEP; i > 0; i -= CHECKSUM_STEP) {
        sum += page[i];
    }
    for (size_t i = 0; i < 4; i++) {
        out[i] = (uint8_t)(number >> (24 - 8 * i));
        out[CHECKSUM_AT + i] = (uint8_t)(sum >> (24 - 8 * i));
    }
    return SQLITE_OK;
}

int dbr_journal_read(struct dbr_journal *journal, void *out, size_t len, uint64_t offset)
{
    uint8_t record[RECORD_SIZE];
    if (offset + len > journal->size) {
        memset(out, 0, len);
        return SQLITE_IOERR_SHORT_READ;
    }
    if (!journal->has_only_numbers || offset + len <= DBR_JOURNAL_HEAD) {
        return dbr_scratch_read(&journal->bytes, out, len, offset);
    }
    size_t at = place_in_record(offset);
    if (offset < DBR_JOURNAL_HEAD || at + len > RECORD_SIZE) {
        /* SQLite looks at the end for the name of a super-journal. There is none. */
        memset(out, 0, len);
        return SQLITE_OK;
    }
    if (at == 0 && len == NUMBER_SIZE) {
        return dbr_scratch_read(&journal->bytes, out, len, number_at(offset));
    }
    int rc = make_record(journal, offset, record);
    if (rc == SQLITE_OK) {
        memcpy(out, record + at, len);
    }
    return rc;
}
