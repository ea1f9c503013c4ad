/* The faults of this replica's databases (command/damage.h), and their repair by pages.
 *
 * A new fault begins a *round*: for each namespace with damaged pages, the other replicas
 * are asked in turn. Then the databases that differ try to go on. After a round in vain,
 * resync.h fetches whole databases, and the pause before the next round doubles.
 *
 * A leader with a fault hands over, but only to a voter with fewer faults
 * (consensus/faults.h). So the leadership comes to rest, also if no replica is good. */
#ifndef DBR_GROUP_REPAIR_H
#define DBR_GROUP_REPAIR_H

#include <stdbool.h>

#include "base/clock.h"
#include "command/job.h"
#include "sql/damaged.h"

/* The number that a replica tells the others is the sum of these. */
#define DBR_FAULT_PAGES    1U
#define DBR_FAULT_DATABASE 2U /* for each one that differs */
#define DBR_FAULT_SYSTEM   (1U << 24)

struct dbr_bulk_job;
struct dbr_group;
struct dbr_group_event;
struct dbr_transfer_event;

enum dbr_repair_state {
    DBR_REPAIR_IDLE,
    DBR_REPAIR_ASKING,  /* the disk for a want, or a replica for its pages */
    DBR_REPAIR_LOOKING, /* what is left */
    DBR_REPAIR_RESUMING
};

struct dbr_repair {
    struct dbr_damage damage;
    bool has_no_source;
    bool is_hopeless;   /* and no snapshot or image can come either */
    bool has_asked_all; /* and no server is away: the log need not wait for a repair */
    bool is_final;      /* and none can be cut off unnoticed: the data is lost */
    bool is_alone;      /* it was the only server at the last look */
    bool has_looked;    /* since the start */
    bool is_looking;    /* a job MEASURE is out */
    bool looks_again;   /* it may be too early for the newest fault */
    dbr_time looked_at;
    uint64_t size;                  /* of the databases, at that time */
    char advice[DBR_HOPELESS_SIZE]; /* "" unless it is hopeless */

    enum dbr_repair_state state;
    struct dbr_bulk_job *job;        /* waits for the next poll */
    char done[DBR_SQL_MAX_NAME + 1]; /* the round has passed this namespace, */
    char ns[DBR_SQL_MAX_NAME + 1];   /* and is at this one */
    size_t n_asked;                  /* servers, for it */
    size_t turn;                     /* the server that is asked next */
    uint64_t missed;   /* a server that has not answered in this round; 0: none */
    uint64_t unheard;  /* the same for the last whole round: it may have the pages */
    bool has_news;     /* since the last round began: another may help */
    uint32_t n_quick;  /* rounds in a row without a rest */
    uint32_t pause_ms; /* 0: the last round was not in vain */
    dbr_time ended_at;

    dbr_time tick_at;
    dbr_time hoped_at;   /* when a repair was last in sight */
    dbr_time doubted_at; /* when `has_asked_all` was last false */
    dbr_time hand_over_at;
    uint32_t hand_over_ms; /* the pause behind the last try */
    size_t successor_turn;
};

/* A job has met a fault. The databases are asked for their damage at once. */
void dbr_repair_look_now(struct dbr_group *group);
/* Any job of the databases is done. */
void dbr_repair_applied(struct dbr_group *group, const struct dbr_apply_job *job,
                        dbr_time now);
/* Any bulk job is done. True: it was the repair's own, and is destroyed. */
bool dbr_repair_bulk_done(struct dbr_group *group, struct dbr_bulk_job *job,
                          dbr_time now);
/* The event REPAIRED. */
void dbr_repair_fetched(struct dbr_group *group, const struct dbr_transfer_event *event);
void dbr_repair_connected(struct dbr_group *group, const struct dbr_peer_id *peer);
bool dbr_repair_take_job(struct dbr_group *group, struct dbr_group_event *event);

/* False: there is a fault, and the last round was in vain. */
bool dbr_repair_is_trying(const struct dbr_group *group);
/* For a leader: `server` has more faults, so it would hand back. */
bool dbr_repair_is_worse(const struct dbr_group *group, uint64_t server);

dbr_time dbr_repair_deadline(const struct dbr_group *group);
void dbr_repair_expire(struct dbr_group *group, dbr_time now);

#endif
