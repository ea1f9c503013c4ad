/* What each feature level and each version of a peer can do. Only this module compares
 * them: for a new decision, add a question. test/tidy checks this. */
#ifndef DBR_COMMAND_FEATURE_GATES_H
#define DBR_COMMAND_FEATURE_GATES_H

#include <stdbool.h>
#include <stdint.h>

/* The effect of an entry on the databases never changes, because a member that lags
 * applies the entry later. Each change of the effect is a new feature level, which
 * includes all lower ones. See group/versions/feature_level.c. */
enum dbr_sql_feature_level {
    DBR_FEATURE_FIRST,     /* of libdebros 0.1 */
    DBR_FEATURE_DATES,     /* 0.2: no index on the current time; VACUUM */
    DBR_FEATURE_CLOCK,     /* 0.3: the cluster's clock; keys that expire */
    DBR_FEATURE_SCRIPTS,   /* 0.4: BEGIN, COMMIT, settings, more statements; a schema may
                          use full text search */
    DBR_FEATURE_PAGES,     /* 0.6: changed pages in the place of transactions */
    DBR_FEATURE_ROLES,     /* 0.7: every leader checks roles, and knows the caller */
    DBR_FEATURE_GRANT_TTL, /* 0.8: every replica ends the grants that expire */
    DBR_FEATURE_STAGED,    /* 0.9: large changes and snapshots are staged */
    DBR_FEATURE_GROUPS = DBR_FEATURE_STAGED,   /* 0.9: several raft groups */
    DBR_FEATURE_ARCHIVE,                       /* 0.10: each leader serves an archiver */
    DBR_FEATURE_STREAMS = DBR_FEATURE_ARCHIVE, /* 0.10: and keeps the rules of streams */
    DBR_FEATURE_KNOWN = DBR_FEATURE_ARCHIVE    /* the newest of this program */
};
/* The libdebros that knows DBR_FEATURE_KNOWN. */
#define DBR_FEATURE_VERSION "0.10"

/* A transaction of _system requires these in SQL. */
#define DBR_LEVEL_FOR_ROLES     DBR_FEATURE_ROLES
#define DBR_LEVEL_FOR_GRANT_TTL DBR_FEATURE_GRANT_TTL
#define DBR_LEVEL_FOR_LIMITS    DBR_FEATURE_GRANT_TTL
#define DBR_LEVEL_FOR_GROUPS    DBR_FEATURE_GROUPS
#define DBR_LEVEL_FOR_UPLOADS   DBR_FEATURE_STAGED
#define DBR_LEVEL_FOR_ARCHIVE   DBR_FEATURE_ARCHIVE

/* A cluster stays here while its disks have no room for the update to pages. */
#define DBR_LEVEL_BEFORE_PAGES DBR_FEATURE_SCRIPTS
/* A replica that has lost _system assumes this one. */
#define DBR_LEVEL_WITHOUT_SYSTEM DBR_FEATURE_STAGED

/* ---- The order of levels ---- */

/* False: _system names none, or could not be read. */
static inline bool dbr_level_is_set(uint32_t level)
{
    return level != DBR_FEATURE_FIRST;
}

/* False: it is that of a newer program. */
static inline bool dbr_level_is_known(uint32_t level)
{
    return level <= DBR_FEATURE_KNOWN;
}

static inline bool dbr_level_includes(uint32_t level, uint32_t other)
{
    return level >= other;
}

/* The highest one that both include. */
static inline uint32_t dbr_level_common(uint32_t a, uint32_t b)
{
    return a < b ? a : b;
}

/* ---- What statements do ---- */

/* The date functions follow the schema, and no index may use the current time. */
static inline bool dbr_level_checks_dates(uint32_t level)
{
    return level >= DBR_FEATURE_DATES;
}

static inline bool dbr_level_has_vacuum(uint32_t level)
{
    return level >= DBR_FEATURE_DATES;
}

static inline bool dbr_level_has_kv_commands(uint32_t level)
{
    return level >= DBR_FEATURE_DATES;
}

/* Entries have the clock of the cluster, and keys can expire. */
static inline bool dbr_level_has_clock(uint32_t level)
{
    return level >= DBR_FEATURE_CLOCK;
}

/* A put tells its version as `last_insert_id`. */
static inline bool dbr_level_tells_kv_versions(uint32_t level)
{
    return level >= DBR_FEATURE_CLOCK;
}

/* BEGIN, COMMIT, settings, and more than DBR_SQL_OLD_STATEMENTS in a request. */
static inline bool dbr_level_has_scripts(uint32_t level)
{
    return level >= DBR_FEATURE_SCRIPTS;
}

/* A schema may use full text search. */
static inline bool dbr_level_trusts_schema(uint32_t level)
{
    return level >= DBR_FEATURE_SCRIPTS;
}

/* So a result may depend on the leader's build of SQLite. */
static inline bool dbr_level_runs_only_on_leader(uint32_t level)
{
    return level >= DBR_FEATURE_PAGES;
}

/* VACUUM may name the database. */
static inline bool dbr_level_has_vacuum_main(uint32_t level)
{
    return level >= DBR_FEATURE_PAGES;
}

static inline bool dbr_level_knows_caller(uint32_t level)
{
    return level >= DBR_FEATURE_ROLES;
}

/* Interactive ones, and their leases. */
static inline bool dbr_level_has_transactions(uint32_t level)
{
    return level >= DBR_FEATURE_ROLES;
}

/* Each possible leader has the functions of db/functions/extra.h. */
static inline bool dbr_level_allows_extras_in_schema(uint32_t level)
{
    return level >= DBR_FEATURE_GRANT_TTL;
}

/* Each possible leader guards their tables, wakes their readers and captures rows. */
static inline bool dbr_level_has_streams(uint32_t level)
{
    return level >= DBR_FEATURE_STREAMS;
}

/* ---- How changes travel ---- */

/* Entries have pages, not statements. */
static inline bool dbr_level_replicates_pages(uint32_t level)
{
    return level >= DBR_FEATURE_PAGES;
}

/* Large changes and images bypass the log: staged.h. */
static inline bool dbr_level_stages_changes(uint32_t level)
{
    return level >= DBR_FEATURE_STAGED;
}

/* They also repair a database that differs. */
static inline bool dbr_level_has_range_snapshots(uint32_t level)
{
    return level >= DBR_FEATURE_STAGED;
}

/* An entry may point to the value of a key in its pages: change.h. */
static inline bool dbr_level_has_value_places(uint32_t level)
{
    return level >= DBR_FEATURE_STAGED;
}

/* An image tells the sum of the database that it replaces. */
static inline bool dbr_level_has_replaced_sum(uint32_t level)
{
    return level >= DBR_FEATURE_STAGED;
}

/* Each possible leader keeps the log for an archiver, and answers it. */
static inline bool dbr_level_has_archive(uint32_t level)
{
    return level >= DBR_FEATURE_ARCHIVE;
}

/* ---- What the program of a peer does ---- */

/* `agent` is what it tells by identify: "debros/MAJOR.MINOR.PATCH", and more words. For
 * NULL the level is the first one, and each answer is no. */
uint32_t dbr_agent_level(const char *agent);
bool dbr_agent_supports(const char *agent, uint32_t level);
/* It passes a request on together with its caller. */
bool dbr_agent_keeps_caller(const char *agent);
bool dbr_agent_relays(const char *agent);
bool dbr_agent_has_groups(const char *agent);
/* It uses no index that another SQLite has filled. */
bool dbr_agent_checks_indexes(const char *agent);
/* It runs DBR_ASSIGNMENTS_WITH_RESERVE replicas. */
bool dbr_agent_has_reserve(const char *agent);
/* It is known to take no statement of more than DBR_SQL_OLD_TEXT bytes. */
bool dbr_agent_refuses_long_texts(const char *agent);

#endif
