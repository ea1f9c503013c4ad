/* The inside of the staging machine. staging.c calls offers.c, receiver.c and sender.c,
 * and these call changes.c. */
#ifndef DBR_STAGING_INTERNAL_H
#define DBR_STAGING_INTERNAL_H

#include "base/list.h"
#include "base/ring.h"
#include "staging/staging.h"
#include "transfer/window.h"

/* Times in multiples of repeat_ms. */
#define DBR_STAGING_RETRY   2U   /* after a failure */
#define DBR_STAGING_SILENCE 6U   /* nobody waits for a server that is silent so long */
#define DBR_STAGING_STALL   20U  /* without pages: they are asked for anew */
#define DBR_STAGING_GIVE_UP 120U /* without any message about a transfer */

enum dbr_change_state {
    DBR_STAGING_IDLE,      /* nobody wants it here now. The store may have it, prepared */
    DBR_STAGING_ASKING,    /* only its id is known */
    DBR_STAGING_WAITING,   /* for its base */
    DBR_STAGING_BEGINNING, /* STAGE is out */
    DBR_STAGING_FETCHING,
    DBR_STAGING_PREPARING,
    DBR_STAGING_PREPARED,
    DBR_STAGING_CLEARING /* UNSTAGE is due, or out */
};

/* What a leader knows of one server. */
struct dbr_staging_answer {
    uint64_t server;
    enum dbr_staging_type last; /* WAIT, HAVE, NO_ROOM or CANNOT */
    dbr_time heard_at;
    bool is_lost;
    bool may_lack_room; /* something else had filled its disk */
};

struct dbr_staging_offer {
    enum dbr_offer_outcome outcome;
    uint64_t server; /* NO_ROOM */
    bool is_sent;    /* else it waits for its turn */
    uint64_t run_ms;
    dbr_time began_at;
    dbr_time until; /* it waits for the slower servers; 0: there is no majority yet */
    dbr_time repeat_at;
    struct dbr_staging_answer answers[DBR_CONSENSUS_SERVERS_MAX];
    size_t n_answers;
};

/* The receiver's side of one transfer. Counts are in pages. */
struct dbr_staging_fetch {
    uint64_t source;
    uint32_t next; /* page number; 0: all have come */
    uint32_t n_received;
    uint32_t n_written;
    uint32_t limit; /* that it has asked for */
    bool must_restart;
    dbr_time progress_at;
    struct dbr_transfer_window window;
    uint32_t probe;     /* the first page behind so many ends a round trip, */
    dbr_time probed_at; /* which has begun then; NEVER: none has */
};

struct dbr_staging_change {
    struct dbr_list link;
    struct dbr_staged staged; /* `ns` is empty while only the id is known */
    enum dbr_change_state state;
    int status;         /* of the last try */
    uint64_t committed; /* it needs this entry applied; 0: not known */
    uint64_t last;      /* no later entry is its commit record; UINT64_MAX: not known */
    bool is_over;       /* it is forgotten when it is cleared */
    bool is_beginning;  /* STAGE is out, */
    bool is_doubted;    /* and a snapshot may follow it */
    size_t n_jobs;      /* that are out, without reads */
    dbr_time retry_at;
    dbr_time repeat_at; /* of the message to the leader */
    dbr_time heard_at;
    struct dbr_staging_fetch fetch;
    struct dbr_staging_offer *offer; /* this server is its leader, and has not ended it */
};

/* The sender's side of one transfer. */
struct dbr_staging_cursor {
    struct dbr_list link;
    uint64_t token; /* of its reads; it changes with a restart */
    uint64_t server;
    struct dbr_stage_id id;
    uint32_t next; /* page number; 0: all are sent */
    uint32_t n_sent;
    uint32_t n_arrived;
    uint32_t limit;
    uint32_t chunk;
    uint64_t reading; /* the token of the read that is out; 0: none is */
};

struct dbr_staging_item {
    struct dbr_staging_event event;
    struct dbr_buf data;
};

struct dbr_staging {
    struct dbr_staging_config config;
    struct dbr_list changes; /* the oldest first */
    size_t n_changes;
    struct dbr_list cursors;
    uint64_t last_token;
    struct dbr_ring events; /* struct dbr_staging_item */
    struct dbr_buf shown;
    dbr_time now;
    dbr_time due_at;
    /* Of the log, during one call. */
    struct dbr_consensus_status status;
    struct dbr_consensus_progress progress;
    struct dbr_stage_id missed; /* the last commit record that was counted */
    struct dbr_staging_stats stats;
};

#define DBR_STAGING_CHANGE_OF(item) DBR_LIST_ENTRY(item, struct dbr_staging_change, link)

static inline dbr_time dbr_staging_after(const struct dbr_staging *s, dbr_time since,
                                         uint32_t n_repeats)
{
    return dbr_time_add(since, (uint64_t)n_repeats * s->config.repeat_ms);
}

/* ---- changes.c ---- */

struct dbr_staging_change *dbr_staging_find(const struct dbr_staging *s,
                                            struct dbr_stage_id id);
/* An idle one. NULL: out of memory. */
struct dbr_staging_change *dbr_staging_add(struct dbr_staging *s,
                                           const struct dbr_staged *staged);
void dbr_staging_remove(struct dbr_staging *s, struct dbr_staging_change *change);
/* Nothing else changes `state`. It asserts the transition. */
void dbr_staging_set_state(struct dbr_staging_change *change,
                           enum dbr_change_state state);
/* Whether the log has passed every place where its commit record can be. */
bool dbr_staging_is_passed(const struct dbr_staging *s,
                           const struct dbr_staging_change *change);
/* Whether an earlier change may still have the stage of its namespace. */
bool dbr_staging_has_earlier(const struct dbr_staging *s,
                             const struct dbr_staging_change *change);
/* True if `at` has come. If not, the machine wakes then. */
bool dbr_staging_is_due(struct dbr_staging *s, dbr_time at);
/* Whether this server leads in the term of the change. */
bool dbr_staging_is_own(const struct dbr_staging *s, struct dbr_stage_id id);
/* These take the job, also NULL. False: out of memory; the machine wakes soon. */
bool dbr_staging_send(struct dbr_staging *s, uint64_t to,
                      const struct dbr_staging_message *message);
bool dbr_staging_push_apply(struct dbr_staging *s, struct dbr_apply_job *job);
bool dbr_staging_push_bulk(struct dbr_staging *s, struct dbr_bulk_job *job);
/* A message that has only a type and an id. */
void dbr_staging_say(struct dbr_staging *s, uint64_t to, enum dbr_staging_type type,
                     struct dbr_stage_id id);

/* ---- offers.c ---- */

void dbr_offers_flush(struct dbr_staging *s);
/* A follower tells how far it is. */
void dbr_offers_answered(struct dbr_staging *s, uint64_t from, enum dbr_staging_type type,
                         struct dbr_stage_id id);
void dbr_offers_lost(struct dbr_staging *s, uint64_t server);
void dbr_offers_end(struct dbr_staging *s, struct dbr_staging_change *change);

/* ---- receiver.c ---- */

void dbr_stage_receiver_flush(struct dbr_staging *s);
/* OFFER, PAGES, GONE or END. */
void dbr_stage_receiver_recv(struct dbr_staging *s, uint64_t from,
                             const struct dbr_staging_message *m);
void dbr_stage_receiver_lost(struct dbr_staging *s, uint64_t server);
void dbr_stage_receiver_applied(struct dbr_staging *s, const struct dbr_apply_job *job);
void dbr_stage_receiver_bulk_done(struct dbr_staging *s, const struct dbr_bulk_job *job);

/* ---- sender.c ---- */

void dbr_stage_sender_flush(struct dbr_staging *s);
/* WANT or FETCH. */
void dbr_stage_sender_recv(struct dbr_staging *s, uint64_t from,
                           const struct dbr_staging_message *m);
/* Forgets what it has sent to this server; 0: to all. */
void dbr_stage_sender_lost(struct dbr_staging *s, uint64_t server);
void dbr_stage_sender_read(struct dbr_staging *s, const struct dbr_bulk_job *job);

#endif
