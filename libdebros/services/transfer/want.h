/* The payloads of a snapshot by ranges: what a receiver wants, and the pages that it
 * gets. */
#ifndef DBR_TRANSFER_WANT_H
#define DBR_TRANSFER_WANT_H

#include "base/buf.h"
#include "base/reader.h"
#include "command/damage.h"

#define DBR_TRANSFER_PAGE 4096U
/* le32 file, le32 page, and the page with its checksum. */
#define DBR_TRANSFER_RECORD (8U + DBR_TRANSFER_PAGE)
#define DBR_WANT_MAX_SIZE   18U /* bytes of one */

/* A receiver names only the files that it wants, in ascending order. */
struct dbr_want {
    uint32_t file;  /* of the descriptor */
    uint64_t since; /* the pages that have changed after this entry; 0: all */
    uint32_t after; /* it has those up to this page already */
};

struct dbr_want_reader {
    struct dbr_reader bytes; /* `bad`: they are malformed */
    uint32_t next_file;
    uint32_t n_files;
};

/* Three varints: the files that are left out before it, `since`, `after`. `next_file` is
 * 0 for the first one, and else the file behind the one before. */
void dbr_want_encode(struct dbr_buf *out, const struct dbr_want *want,
                     uint32_t next_file);
void dbr_want_reader_init(struct dbr_want_reader *reader, debros_bytes bytes,
                          uint32_t n_files);
/* False at the end, and after malformed bytes. */
bool dbr_want_next(struct dbr_want_reader *reader, struct dbr_want *out);

/* ---- Pages by their checksums: command/damage.h ----
 *
 * A varint and the name of a namespace, then for each page le32 number, le32 checksum.
 * The plan has one record for each, with the file 0. */

struct dbr_named_page {
    uint32_t number;
    uint32_t checksum;
};

struct dbr_named_want {
    char ns[DBR_SQL_MAX_NAME + 1];
    uint32_t n_pages;   /* from 1 to DBR_DAMAGE_PAGES */
    debros_bytes pages; /* borrowed */
};

void dbr_named_want_encode(struct dbr_buf *out, const char *ns,
                           const struct dbr_named_page *pages, size_t n);
/* False: it is malformed. */
bool dbr_named_want_decode(struct dbr_named_want *out, debros_bytes bytes);
struct dbr_named_page dbr_named_want_page(const struct dbr_named_want *want, uint32_t i);

#endif
