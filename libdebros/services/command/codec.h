/* SQL transactions, entries and replies as protobuf (sql.proto): in the log and on
 * /debros/sql/1.0.0. Decoded structs live in the given arena; nothing borrows from
 * `bytes`. Encoders append to `out` and turn it `failed` when memory is short. */
#ifndef DBR_COMMAND_CODEC_H
#define DBR_COMMAND_CODEC_H

#include "base/arena.h"
#include "base/buf.h"
#include "command/types.h"

#define DBR_SQL_MAX_PARAMS       32766u /* of one statement: SQLite's own limit */
#define DBR_SQL_MAX_COLUMNS      2000u  /* of one result: SQLite's own limit */
#define DBR_SQL_MAX_LEADER_ADDRS 8u     /* of one redirect */
#define DBR_SQL_MAX_REPLICAS     7u     /* of one hint: see sql/route/hints.h */
#define DBR_SQL_NO_ROUTE_EPOCH   1u     /* only the group is known */

/* Appends one transaction as the `transactions` field of an entry; an entry begins with
 * the head and then holds as many of these as were added. `confirmed` and `caller` must
 * be 0 in what the log gets: earlier versions do not know it there. */
void dbr_sql_entry_head(struct dbr_buf *out, uint32_t feature_level, int64_t time_ms,
                        uint64_t seed);
/* Adds the cluster's clock: statements that need it (types.h) need it here. */
void dbr_sql_entry_clock(struct dbr_buf *out, uint64_t clock_ms);
void dbr_sql_entry_add(struct dbr_buf *out,
                       const struct dbr_sql_transaction *transaction);
void dbr_sql_entry_add_pages(struct dbr_buf *out, const struct dbr_sql_pages *pages);
/* The same in steps, so that the pages are not copied. After `begin` the caller appends
 * the changes to `out`, after `keys` the keys. `end` ignores both fields of `pages`. */
struct dbr_sql_pages_writer {
    size_t message; /* the places of the lengths in `out` */
    size_t field;
};

void dbr_sql_pages_begin(struct dbr_sql_pages_writer *w, struct dbr_buf *out);
void dbr_sql_pages_keys(struct dbr_sql_pages_writer *w, struct dbr_buf *out);
void dbr_sql_pages_end(struct dbr_sql_pages_writer *w, struct dbr_buf *out,
                       const struct dbr_sql_pages *pages);

void dbr_sql_entry_more(struct dbr_buf *out); /* sets has_more */
/* Whether a request may be as large. */
bool dbr_sql_entry_fits(const struct dbr_sql_transaction *transaction);
/* 0, EPROTO malformed, ENOMEM, ESTATE: it has a feature level or fields that this program
 * does not know, then out->feature_level alone is there. Texts are checked to be free of
 * NUL, counts against the limits above and of types.h, the client to be 16 bytes. */
int dbr_sql_entry_decode(struct dbr_sql_entry *out, struct dbr_arena *arena,
                         debros_bytes bytes);

/* ---- Frames: what travels on a request stream ---------------------------------- */

enum dbr_sql_frame_kind {
    DBR_SQL_FRAME_EXEC,
    DBR_SQL_FRAME_QUERY,
    DBR_SQL_FRAME_REPLY,
    DBR_SQL_FRAME_CANCEL,
    DBR_SQL_FRAME_NOTICE
};

/* See sql/route/deaths.h. */
struct dbr_sql_losses {
    uint32_t n;
    uint32_t age_ms; /* these two are of the first one */
    uint32_t peer;
    bool sender_stops;
};

struct dbr_sql_frame {
    uint64_t id;
    enum dbr_sql_frame_kind kind;
    uint32_t timeout_ms;
    uint32_t hops;
    bool takes_notices;
    struct dbr_sql_losses losses;
    struct dbr_sql_transaction transaction; /* EXEC */
    struct dbr_sql_read query;              /* QUERY */
    struct dbr_sql_reply
        *reply; /* REPLY: has its own memory, the receiver's to destroy */
};

/* Each appends a frame's body, without its length. */
void dbr_sql_frame_exec(struct dbr_buf *out, uint64_t id, uint32_t timeout_ms,
                        uint32_t hops, const struct dbr_sql_transaction *transaction);
void dbr_sql_frame_query(struct dbr_buf *out, uint64_t id, uint32_t timeout_ms,
                         uint32_t hops, const struct dbr_sql_read *read);
/* The query `id` of the same stream is wanted no longer. */
void dbr_sql_frame_cancel(struct dbr_buf *out, uint64_t id);
/* The request `id` is not forgotten: see lease/notices.h. */
void dbr_sql_frame_notice(struct dbr_buf *out, uint64_t id);
/* Adds them to the request or notice in `out`. */
void dbr_sql_frame_losses(struct dbr_buf *out, const struct dbr_sql_losses *losses);
void dbr_sql_frame_reply(struct dbr_buf *out, uint64_t id,
                         const struct dbr_sql_reply *reply);
/* 0, EPROTO malformed or beyond a limit, ENOMEM (also: the arena's cap). */
int dbr_sql_frame_decode(struct dbr_sql_frame *out, struct dbr_arena *arena,
                         debros_bytes bytes);

#endif
