/* Staging between members: the machine behind /debros/staging/1.0.0. The pages of a large
 * change bypass the log (command/staged.h). Above consensus/, which it calls.
 *
 * 1. The leader has the pages on its disk, and offers them to all servers.
 * 2. A follower applies the log as far as the leader had committed it. Then it fetches
 *    the pages, makes them durable, and says HAVE.
 * 3. When a majority of the voters has them, the leader waits for the other servers, at
 *    most as long again. Then it proposes the commit record.
 *
 * Step 3 only keeps the log moving. Safety rests on two other rules:
 *
 * - A follower accepts a commit record only if it has the pages (consensus/stop.h). If
 *   not, it fetches them from whoever leads now, or gets a snapshot.
 * - A member drops durable pages only when it has applied the log past every place where
 *   their commit record can be. Three things tell it so: an entry of a later term, END of
 *   their leader, or a later change of the same namespace.
 *
 * Call dbr_staging_flush() after each input, also after one of the log, and then
 * dbr_staging_poll() until it returns false. */
#ifndef DBR_STAGING_STAGING_H
#define DBR_STAGING_STAGING_H

#include "base/clock.h"
#include "base/logger.h"
#include "command/job.h"
#include "consensus/consensus.h"
#include "staging/message.h"
#include "transfer/job.h"

#define DBR_STAGING_OFFERS  4U  /* changes that a leader sends at the same time */
#define DBR_STAGING_CHANGES 64U /* a follower that has so many takes no more offers */

struct dbr_staging;

struct dbr_staging_config {
    struct dbr_consensus *consensus; /* borrowed */
    uint32_t repeat_ms;              /* of a message without an answer */
    uint32_t chunk;                  /* pages; 0: DBR_STAGING_CHUNK */
    const struct dbr_logger *logger; /* borrowed, may be NULL */
};

/* `found`: the prepared stages of the store; borrowed for the call. 0 or ENOMEM. */
int dbr_staging_create(struct dbr_staging **out, const struct dbr_staging_config *config,
                       const struct dbr_staged_list *found, dbr_time now);
/* Jobs that still run belong to the executor. */
void dbr_staging_destroy(struct dbr_staging *s);

/* Whether the pages of this change are durable here. */
bool dbr_staging_has(const struct dbr_staging *s, struct dbr_stage_id id);

/* True: no namespace has a stage, or waits for one. */
bool dbr_staging_is_idle(const struct dbr_staging *s);
/* Whether one of them has all pages of its database. */
bool dbr_staging_has_image(const struct dbr_staging *s);

/* ---- The leader ------------------------------------------------------------------- */

enum dbr_offer_outcome {
    DBR_OFFER_OPEN,
    DBR_OFFER_READY,   /* propose the commit record */
    DBR_OFFER_NO_ROOM, /* at a voter */
    DBR_OFFER_FAILED   /* it may work later */
};

/* The store has prepared `staged`, and this server is a leader that is ready in its term.
 * The statements have run for `run_ms`. After 0, call dbr_staging_end() in any case.
 * ENOMEM; EPROTO: another server has used its id. */
int dbr_staging_offer(struct dbr_staging *s, const struct dbr_staged *staged,
                      uint64_t run_ms, dbr_time now);
/* NO_ROOM: *server is that voter. `server` may be NULL. */
enum dbr_offer_outcome dbr_staging_outcome(const struct dbr_staging *s,
                                           struct dbr_stage_id id, uint64_t *server);
/* Its commit record is in the log of this server, or this server never proposes it. */
void dbr_staging_end(struct dbr_staging *s, struct dbr_stage_id id);

/* ---- In --------------------------------------------------------------------------- */

/* Returns 0 or EPROTO. */
int dbr_staging_recv(struct dbr_staging *s, uint64_t from, debros_bytes message,
                     dbr_time now);
/* A part of a message of this server has arrived at this time. */
void dbr_staging_arriving(struct dbr_staging *s, uint64_t server, dbr_time at);
/* Messages to or from this server were lost, or it cannot be reached. */
void dbr_staging_lost(struct dbr_staging *s, uint64_t server);
/* Any job of the applier is back, also one of others. It stays the caller's. */
void dbr_staging_applied(struct dbr_staging *s, const struct dbr_apply_job *job,
                         dbr_time now);
/* A job of BULK is back. Takes it. */
void dbr_staging_bulk_done(struct dbr_staging *s, struct dbr_bulk_job *job, dbr_time now);

/* ---- Out -------------------------------------------------------------------------- */

enum dbr_staging_event_type {
    DBR_STAGING_SEND,  /* `data` to the server `to` */
    DBR_STAGING_APPLY, /* `apply`, behind all entries that the log has handed out */
    DBR_STAGING_BULK   /* `bulk` */
};

struct dbr_staging_event {
    enum dbr_staging_event_type type;
    uint64_t to;
    debros_bytes data; /* valid until the next poll */
    struct dbr_apply_job *apply;
    struct dbr_bulk_job *bulk;
};

/* Does all that is due. Call it also at the deadline. */
void dbr_staging_flush(struct dbr_staging *s, dbr_time now);
bool dbr_staging_poll(struct dbr_staging *s, struct dbr_staging_event *event);
dbr_time dbr_staging_deadline(const struct dbr_staging *s);

/* Since the start. */
struct dbr_staging_stats {
    uint64_t offered;  /* changes */
    uint64_t received; /* changes, whole */
    uint64_t missed;   /* commit records that the log has stopped at */
    uint64_t sent_bytes;
    uint64_t received_bytes;
};
const struct dbr_staging_stats *dbr_staging_stats(const struct dbr_staging *s);

#endif
