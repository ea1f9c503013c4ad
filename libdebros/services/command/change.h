/* A key of the key-value store that was written or deleted, as the applier has seen it,
 * and when that was. Versions, as applications have them, are such moments: they follow
 * each other in the order of their bytes. */
#ifndef DBR_COMMAND_CHANGE_H
#define DBR_COMMAND_CHANGE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/bytes.h"
#include "base/hash.h"
#include "base/list.h"

#define DBR_MOMENT_SIZE 16u /* at most */

/* A write has its entry's index, and its place in the entry. A deletion leaves no version
 * behind that others could be compared with: it counts from the write before it. */
struct dbr_moment {
    uint64_t index;
    uint32_t write;
    uint32_t deletion; /* 0: none */
};

/* Behind all of the entries up to `index`. */
struct dbr_moment dbr_moment_after(uint64_t index);
/* The n-th deletion, from 1, before the write `next`. */
struct dbr_moment dbr_moment_deletion(struct dbr_moment next, uint32_t n);
/* < 0, 0, > 0 */
int dbr_moment_compare(struct dbr_moment a, struct dbr_moment b);
/* 12 bytes for a write, as debros_version() gives them, else 16. */
debros_bytes dbr_moment_write(struct dbr_moment moment, uint8_t out[DBR_MOMENT_SIZE]);
/* False: it is no version. */
bool dbr_moment_read(struct dbr_moment *out, debros_bytes version);

/* A *wake* says that a stream may have changed. It travels as the deletion of a hidden
 * key, with this number as `deletion`. Watches of keys never see it. */
#define DBR_WAKE_DELETION UINT32_MAX
#define DBR_WAKE_KEY_SIZE 96u

enum dbr_wake_kind {
    DBR_WAKE_READERS, /* and takers: there are new messages, or the stream is gone */
    DBR_WAKE_TAKERS   /* a consumer has changed */
};

/* The key for readers is a prefix of that for takers. */
debros_bytes dbr_wake_key(char out[DBR_WAKE_KEY_SIZE], const char *stream,
                          enum dbr_wake_kind kind);

/* Where a value is in the pages of its database, after the entry that has written it. If
 * the value is longer than `len`, it goes on in SQLite's overflow pages. The number of
 * the first one stands behind these bytes. */
struct dbr_value_place {
    uint32_t page; /* 0: unknown */
    uint16_t offset;
    uint16_t len;
};

#define DBR_PLACED_MAX (16u << 20) /* bytes of such values in a change of a database */

struct dbr_change {
    struct dbr_change *next; /* in dbr_changes */
    struct dbr_list link;    /* both watch.c's */
    UT_hash_handle hh;       /* by `path` */
    struct dbr_moment at;
    struct dbr_value_place place;
    bool is_deletion;
    const char *ns;
    debros_bytes path; /* the namespace's name, a NUL, the key; a wake has a NUL first */
    debros_bytes key;
    debros_bytes value;
    size_t size;
    uint8_t data[];
};

static inline bool dbr_change_is_wake(const struct dbr_change *change)
{
    return change->at.deletion == DBR_WAKE_DELETION;
}

/* Copies all. `value` NULL: a deletion. NULL: out of memory. */
struct dbr_change *dbr_change_create(struct dbr_moment at, const char *ns,
                                     debros_bytes key, const debros_bytes *value);

/* In the order in which they happened. All zeroes: none. */
struct dbr_changes {
    struct dbr_change *first;
    struct dbr_change *last;
};

void dbr_changes_add(struct dbr_changes *changes, struct dbr_change *change);
/* Moves those of `from` behind the others. */
void dbr_changes_join(struct dbr_changes *changes, struct dbr_changes *from);
/* Destroys those behind `last`, which is one of them; NULL: all. */
void dbr_changes_cut(struct dbr_changes *changes, struct dbr_change *last);

/* Those of one namespace, of the entry `index`, as entries carry them (Pages.keys): for
 * each one
 *
 *   varint entries before that one | varint write | varint deletion
 *   varint length, key | varint 1 + length, value; or 0
 *
 * After a 0, the key was deleted, unless `deletion` is 0. Then the pages have the value
 * (since DBR_FEATURE_STAGED), and four varints follow: its length, and its place. */
struct dbr_changes_encoder {
    const struct dbr_change *next; /* NULL: all are out */
    size_t done;                   /* bytes of it that are out */
    const char *ns;
    uint64_t index;
};

/* It borrows `changes` and `ns`. */
void dbr_changes_encoder_begin(struct dbr_changes_encoder *e,
                               const struct dbr_changes *changes, const char *ns,
                               uint64_t index);
/* Appends the next bytes, `max` at most. */
void dbr_changes_encoder_run(struct dbr_changes_encoder *e, struct dbr_buf *out,
                             size_t max);
/* Adds them to `out`. A value with a place is not filled yet. 0, EPROTO, ENOMEM. */
int dbr_changes_decode(struct dbr_changes *out, const char *ns, uint64_t index,
                       debros_bytes bytes);

#endif
