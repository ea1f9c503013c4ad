/* What an archiver asks the leader of a group, and the answers: the bytes of
 * debros_archive_fetch(). The program debros includes this header too, so both sides have
 * one codec. docs/internals/protocols.md has the layout.
 *
 * Each request is linearizable, and can be repeated. */
#ifndef DBR_COMMAND_ARCHIVE_H
#define DBR_COMMAND_ARCHIVE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "debros.h"

#ifdef __cplusplus
extern "C" {
#endif

#define DBR_ARCHIVE_NAME_SIZE   64U
#define DBR_ARCHIVE_REQUEST_MAX 256U       /* bytes */
#define DBR_ARCHIVE_LOG_BYTES   (4U << 20) /* the entry that reaches it is the last */
#define DBR_ARCHIVE_READ_PAGES  1024U      /* of one answer */
#define DBR_ARCHIVE_VIEWS       2U         /* of a group; one more ends the oldest */
#define DBR_ARCHIVE_VIEW_MS     120000U    /* a view ends if nobody reads it so long */
#define DBR_ARCHIVE_HOLD_MS     3600000U   /* the longest `hold_ms` */
#define DBR_ARCHIVE_NOW         UINT64_MAX /* as `after` and `stored`: `applied` */

#define DBR_ARCHIVE_TOO_OLD "the archive needs libdebros 0.10 on all members: update them"
#define DBR_ARCHIVE_NOT_HERE "this group does not serve the namespace '%s'"

struct dbr_buf;

enum dbr_archive_step {
    DBR_ARCHIVE_LOG = 1, /* committed entries */
    DBR_ARCHIVE_BEGIN,   /* freezes a view of a database. ENOTFOUND: it is not listed */
    DBR_ARCHIVE_READ,    /* ENOTFOUND: the view is lost, also with its leader */
    DBR_ARCHIVE_END
};

struct dbr_archive_request {
    enum dbr_archive_step step;
    uint32_t group;
    /* Random, and not 0. The group belongs to this archiver until its connection ends, or
     * it is silent for `hold_ms`. */
    uint64_t archiver;
    uint64_t hold_ms;
    /* LOG */
    uint64_t after;  /* the entries behind this one; 0: from the oldest */
    uint64_t stored; /* the members keep the entries behind this one */
    uint64_t listed; /* `applied` of the last answer with lists; 0: send them */
    /* BEGIN */
    char ns[DBR_ARCHIVE_NAME_SIZE];
    uint64_t since; /* the pages that have changed after this entry, or more; 0: all */
    /* READ, END */
    uint64_t view;
    uint64_t offset; /* READ: so many of its pages come before. Read them in order */
    uint64_t count;  /* READ: at most so many. `snapshot_rate` can make them fewer */
};

/* Its bytes are borrowed. */
struct dbr_archive_answer {
    bool is_taken;        /* by another archiver. Then only `cluster` is set */
    debros_bytes cluster; /* its id */
    /* LOG, BEGIN: the index of the group's state. It has exactly the changes whose
     * `number` is not above it. */
    uint64_t applied;
    /* The leader's Unix time. LOG: what was acknowledged before it is within `applied`.
     * BEGIN: the view was frozen by then. */
    int64_t time_ms;
    /* LOG: `entries` has the commands from `first` to `last`; none if `last` is lower.
     * `first` above `after` + 1: the log lacks those between. `last` below `applied`:
     * there are more. */
    uint64_t first;
    uint64_t last;
    debros_bytes entries;
    /* LOG: the lists are those at `applied`. They come if entries are lacking, or if
     * _system has changed after `listed`. Otherwise they have the same names. */
    bool has_lists;
    debros_bytes databases; /* that the group serves; in group 0 also _system */
    debros_bytes homes;     /* only of group 0: all namespaces of the cluster */
    /* Each LOG: the namespaces that have left after `after`, as far as this leader knows.
     * Do not keep it: the next answer can be of another history. */
    debros_bytes left;
    /* BEGIN */
    uint64_t view;
    uint64_t sum;
    uint64_t n_pages; /* of the database */
    uint64_t count;   /* pages to read */
    /* READ */
    debros_bytes pages; /* by rising numbers */
};

/* An item of `databases`, or of `homes`, which have only `name` and `group`. A dropped
 * namespace is only in `homes`, with the group 0. */
struct dbr_archive_database {
    char name[DBR_ARCHIVE_NAME_SIZE];
    uint64_t group;
    uint64_t index; /* of its last change */
    uint64_t sum;   /* 0: not known */
};

/* An item of `left`. The group has had this namespace from the entry `created` on. It
 * still served it after the entry `served`, so no change up to there took it away. */
struct dbr_archive_left {
    char name[DBR_ARCHIVE_NAME_SIZE];
    uint64_t created;
    uint64_t served;
};

/* Returns the length. */
size_t dbr_archive_request_encode(uint8_t out[DBR_ARCHIVE_REQUEST_MAX],
                                  const struct dbr_archive_request *request);
/* These two return false for malformed bytes. */
bool dbr_archive_request_decode(struct dbr_archive_request *out, debros_bytes bytes);
bool dbr_archive_answer_decode(struct dbr_archive_answer *out, debros_bytes bytes);
void dbr_archive_answer_encode(struct dbr_buf *out,
                               const struct dbr_archive_answer *answer);

/* Each takes the first item off `list`. False: it is empty. It can be malformed only if
 * it is not of a decoded answer, and then it stays as it is. */
bool dbr_archive_next_entry(uint64_t *index, debros_bytes *entry, debros_bytes *list);
bool dbr_archive_next_database(struct dbr_archive_database *out, debros_bytes *list);
bool dbr_archive_next_left(struct dbr_archive_left *out, debros_bytes *list);
/* A page has 4,096 bytes, and ends with its checksum. */
bool dbr_archive_next_page(uint32_t *number, const uint8_t **page, debros_bytes *list);

void dbr_archive_add_entry(struct dbr_buf *list, uint64_t index, debros_bytes entry);
void dbr_archive_add_database(struct dbr_buf *list,
                              const struct dbr_archive_database *database);
void dbr_archive_add_left(struct dbr_buf *list, const struct dbr_archive_left *left);

#ifdef __cplusplus
}
#endif

#endif
