/* What only a machine with a log has and does. For sql/ only. A client and a forwarder
 * have none of it: all their requests are WAITING or FORWARDED. */
#ifndef DBR_SQL_REPLICA_H
#define DBR_SQL_REPLICA_H

#include "sql/damaged.h"
#include "sql/internal.h"
#include "sql/route/deaths.h"
#include "sql/route/moving.h"
#include "sql/write/horizon.h"

/* What group 0 has said about the requests below an id: see reroute.h. */
struct dbr_sql_lookup {
    uint64_t id;      /* of the question that is on its way; 0: none */
    uint64_t below;   /* the id of the last one that was answered */
    uint64_t changed; /* the copy that decides about them */
    dbr_time ask_at;  /* the next question, not before */
};

/* What concerns both its writes and its reads. */
struct dbr_sql_replica {
    uint64_t applied;
    uint32_t feature_level;
    bool votes;
    bool wants_copy; /* a request waits for a newer copy of the rights */
    struct dbr_sql_lookup lookup;
    struct dbr_moving moving;
    struct dbr_damaged damaged;
    struct dbr_deaths deaths;
    struct dbr_horizon horizon;
};

static inline bool dbr_sql_may_stage(const struct dbr_sql *sql)
{
    return sql->config.staging != NULL &&
           dbr_level_stages_changes(sql->replica->feature_level);
}

/* Sets `replica`, `writes` and `reads` of the machine. False: out of memory. */
bool dbr_sql_replica_create(struct dbr_sql *sql);
/* After its requests. */
void dbr_sql_replica_destroy(struct dbr_sql *sql);
/* The route has changed. */
void dbr_sql_replica_follow_route(struct dbr_sql *sql, bool has_led, dbr_time now);
/* Runs the requests that the machine has not passed on. */
void dbr_sql_replica_flush(struct dbr_sql *sql, dbr_time now);
/* QUERY and EXECUTE. */
bool dbr_sql_replica_poll(struct dbr_sql *sql, struct dbr_sql_event *event);
dbr_time dbr_sql_replica_deadline(const struct dbr_sql *sql);
void dbr_sql_replica_expire(struct dbr_sql *sql, dbr_time now);

#endif
