/* The transfer of snapshots between two members: the state machine behind
 * /debros/snapshot/1.0.0. The receiver asks for chunks. Every node has both halves:
 *
 *   sender    freezes the databases when the log needs a snapshot, has them copied and
 *             hashed, answers fetches at a limited rate, and keeps the copy until nobody
 *             has fetched from it for a minute
 *   receiver  fetches a window of chunks ahead, has every chunk written to the disk at
 *             once, continues where it was after a lost connection or a restart, and has
 *             all files hashed at the end
 *
 * A snapshot by ranges has no copy. Its receiver first says what it wants (want.h), and
 * the chunks have only these pages. A want can also name pages by their checksums. That
 * needs no snapshot, so any replica answers it, and the log hears nothing of it.
 *
 * Memory: a window of chunks on each side, never a whole file. */
#ifndef DBR_TRANSFER_TRANSFER_H
#define DBR_TRANSFER_TRANSFER_H

#include <stdbool.h>

#include "base/buf.h"
#include "base/clock.h"
#include "base/logger.h"
#include "multi/peer_id.h"
#include "transfer/descriptor.h"
#include "transfer/job.h"
#include "transfer/message.h"

struct dbr_transfer;

struct dbr_transfer_limits {
    uint64_t rate;       /* bytes per second that are sent to all receivers together;
                            default 64 MiB: half of a gigabit, which leaves the rest to
                            the log and SQL */
    uint32_t chunk;      /* bytes that a receiver asks for at once; default and maximum
                            DBR_TRANSFER_CHUNK */
    uint32_t window;     /* chunks that a receiver has asked for and not yet written,
                            at first; it grows with the round trip; default 4 */
    uint32_t reads;      /* disk reads of the sender at the same time; default 4 */
    uint32_t fetches;    /* fetches of one stream that may wait; default 512: a
                            receiver before 0.8 asks for all files of its window */
    uint32_t streams;    /* receivers at the same time; default 16 */
    uint32_t keep_ms;    /* life of a copy that nobody fetches from; default 60,000 */
    uint32_t retry_ms;   /* pause before a stream is opened again; default 500 */
    uint32_t stall_ms;   /* time without a chunk after which a new stream is opened;
                            default 10,000 */
    uint32_t give_up_ms; /* time without a chunk after which the fetch fails: FETCHED with
                            ETIMEDOUT; default 60,000 */
};
void dbr_transfer_limits_default(struct dbr_transfer_limits *limits);

struct dbr_transfer_config {
    /* Borrowed, may be NULL. Machines with the same counter have equal parts of `rate`
     * while they send. */
    uint32_t *n_senders;
    struct dbr_transfer_limits limits;
    const struct dbr_logger *logger; /* borrowed, may be NULL */
};

int dbr_transfer_create(struct dbr_transfer **out,
                        const struct dbr_transfer_config *config, dbr_time now);
/* Jobs that still run belong to the executor. */
void dbr_transfer_destroy(struct dbr_transfer *t);

/* ---- In: the sender's half ---------------------------------------------------- */

/* The log needs a snapshot that contains entry `index`. OFFER follows. */
void dbr_transfer_ask(struct dbr_transfer *t, uint64_t index, dbr_time now);
/* The applier's answer to FREEZE: the databases are frozen, or `status` says why not. */
void dbr_transfer_frozen(struct dbr_transfer *t, uint64_t freeze, int status,
                         dbr_time now);
/* Bytes in a second, for all senders of the node. */
uint64_t dbr_transfer_rate(const struct dbr_transfer *t);
/* The disk is full: entries that are committed need the room of the copies. */
void dbr_transfer_drop_copies(struct dbr_transfer *t);

/* ---- In: the receiver's half -------------------------------------------------- */

/* Fetches the snapshot that `descriptor` describes from `peer`. FETCHED follows, unless
 * another fetch or dbr_transfer_abandon() comes first. A second call with the same
 * descriptor continues the fetch. EPROTO: the descriptor is malformed, or the snapshot is
 * older than entry `index`; ENOMEM. */
int dbr_transfer_fetch(struct dbr_transfer *t, const struct dbr_peer_id *peer,
                       uint64_t index, debros_bytes descriptor, dbr_time now);
/* Fetches the pages that `want` names (want.h) from `peer`, on one stream. REPAIRED
 * follows; with ECANCELED if dbr_transfer_fetch() comes first. EBUSY: the receiver has
 * other work; EPROTO: the want is malformed; ENOMEM. */
int dbr_transfer_fetch_named(struct dbr_transfer *t, const struct dbr_peer_id *peer,
                             debros_bytes want, dbr_time now);
/* The applier's answer to a PREPARE with a descriptor. */
void dbr_transfer_prepared(struct dbr_transfer *t, int status,
                           const debros_detail *detail, dbr_time now);
/* The snapshot is not needed any more: the received files are deleted. */
void dbr_transfer_abandon(struct dbr_transfer *t, dbr_time now);
/* The log does not take this snapshot. Its files stay for that of the next leader. */
void dbr_transfer_stop(struct dbr_transfer *t);
/* The result of OPEN: a stream, or an error. */
void dbr_transfer_opened(struct dbr_transfer *t, uint64_t stream, int status,
                         dbr_time now);
/* The round-trip time of the connection of `stream`; 0: not known. */
void dbr_transfer_set_rtt(struct dbr_transfer *t, uint64_t stream, uint32_t rtt_ms);
/* The stream on which it fetches; 0: none. */
uint64_t dbr_transfer_stream(const struct dbr_transfer *t);
/* A part of a message has arrived on that stream at this time. */
void dbr_transfer_arriving(struct dbr_transfer *t, dbr_time at);

/* ---- In: both ------------------------------------------------------------------ */

/* Returns 0, or EPROTO: the caller has to reset the stream. */
int dbr_transfer_recv(struct dbr_transfer *t, uint64_t stream,
                      const struct dbr_peer_id *peer, debros_bytes message, dbr_time now);
void dbr_transfer_stream_closed(struct dbr_transfer *t, uint64_t stream, dbr_time now);
/* Takes over the job. */
void dbr_transfer_job_done(struct dbr_transfer *t, struct dbr_bulk_job *job,
                           dbr_time now);

/* ---- Out ------------------------------------------------------------------------ */

enum dbr_transfer_event_type {
    DBR_TRANSFER_FREEZE,  /* the applier is to freeze the databases as `freeze` */
    DBR_TRANSFER_PREPARE, /* the applier is to run its job PREPARE with `data` */
    DBR_TRANSFER_JOB,     /* the disk worker is to run `job` */
    DBR_TRANSFER_OFFER,   /* `status`, `index`, `data`: the descriptor */
    DBR_TRANSFER_OPEN,    /* open a stream to `peer` */
    DBR_TRANSFER_SEND,    /* `data` on `stream` */
    DBR_TRANSFER_RESET,   /* `stream` */
    DBR_TRANSFER_FINISH,  /* `stream`: nothing more will be sent on it */
    DBR_TRANSFER_SERVED,  /* `peer` was sent a chunk: its transfer makes progress */
    DBR_TRANSFER_LOST,    /* `peer` wants a snapshot that this node no longer has */
    DBR_TRANSFER_FETCHED, /* `status`; `data`: the descriptor. With status 0 the snapshot
                             is on the disk */
    DBR_TRANSFER_REPAIRED, /* `status`; `peer` has sent `n_pages` right ones */
    DBR_TRANSFER_BROKEN   /* the disk fails; `data` is a message for people */
};

struct dbr_transfer_event {
    enum dbr_transfer_event_type type;
    struct dbr_bulk_job *job;
    uint64_t freeze;
    uint64_t stream;
    uint64_t index;
    int status;
    uint32_t n_pages;
    bool is_last; /* SERVED: the chunk is the end of the snapshot */
    struct dbr_peer_id peer;
    debros_bytes data; /* valid until the next call */
};

bool dbr_transfer_poll(struct dbr_transfer *t, struct dbr_transfer_event *event);

/* The progress of snapshots; all zero when none runs. */
struct dbr_transfer_progress {
    uint64_t in_done, in_total;   /* bytes */
    uint64_t in_missing;          /* bytes that the disk lacks for it, */
    uint64_t in_free;             /* and those that were free when it was found out */
    uint64_t out_done, out_total; /* of the receiver that has received least */
};
void dbr_transfer_progress(const struct dbr_transfer *t,
                           struct dbr_transfer_progress *out);

dbr_time dbr_transfer_deadline(const struct dbr_transfer *t);
void dbr_transfer_expire(struct dbr_transfer *t, dbr_time now);

#endif
