/* When a node makes its automatic backups, and how the last ones went. The node thread
 * sets the intervals and reads the outcome. The thread of api/auto_backup.c waits here,
 * makes the backups and reports the outcome. */
#ifndef DBR_RUNTIME_BACKUP_SCHEDULE_H
#define DBR_RUNTIME_BACKUP_SCHEDULE_H

#include <pthread.h>
#include <stdbool.h>

#include "base/clock.h"
#include "core/replicas.h"
#include "debros.h"

struct dbr_host;

struct dbr_backup_plan {
    char ns[64];
    uint64_t interval_ms; /* 0: that of the node */
    uint64_t group;
    uint64_t last_s; /* its `last_backup` */
};

/* The groups of which the member has a replica, in ascending order. */
struct dbr_backup_groups {
    uint32_t n;
    uint32_t ids[DBR_REPLICAS_MAX];
};

struct dbr_backup_schedule {
    /* Protects all fields. Only the node thread sets `is_active` and the plans, so it
     * can read them without the lock. */
    pthread_mutex_t lock;
    pthread_cond_t changed;
    bool is_active; /* the node has run with an interval */
    bool quitting;
    /* By name. Without groups, only the namespaces with an interval of their own. */
    struct dbr_backup_plan *plans;
    size_t n_plans;
    bool has_groups; /* the cluster */
    struct dbr_backup_groups held;
    bool has_new_plans;
    dbr_time failed_since; /* 0: the latest backups exist */
    debros_detail why;
};

void dbr_backup_schedule_init(struct dbr_backup_schedule *b);
void dbr_backup_schedule_finish(struct dbr_backup_schedule *b);
/* While `quitting` is true, no thread waits here. */
void dbr_backup_schedule_set_quitting(struct dbr_backup_schedule *b, bool quitting);
bool dbr_backup_schedule_is_quitting(struct dbr_backup_schedule *b);
/* The interval of `ns`, or for NULL the shortest one; 0: this member makes no backups of
 * it. In a cluster with groups, a member makes backups only of what it holds. */
int64_t dbr_backup_schedule_interval(debros_node *node, const char *ns);
/* Finds the first namespace that only other members hold, and whose last backup is much
 * older than the interval of this node. False: there is none. */
bool dbr_backup_schedule_find_forgotten(struct dbr_backup_plan *out, debros_node *node,
                                        int64_t wall_ms);

/* ---- Node thread ---- */

/* Call it when the node runs, and when the settings of namespaces change. */
void dbr_backup_schedule_update(debros_node *node);
/* Call it from time to time: replicas come and go. */
void dbr_backup_schedule_look(debros_node *node);
/* Reports to the node's health; `why` receives the text. */
void dbr_backup_schedule_measure(struct dbr_backup_schedule *b, struct dbr_host *host,
                                 debros_detail *why, dbr_time now);

/* ---- The thread that makes the backups ---- */

/* Sleeps until the schedule is active, and then at most `ms`. True: the plans have
 * changed, which ends the sleep too. */
bool dbr_backup_schedule_wait(struct dbr_backup_schedule *b, int ms);
/* After each round. `failure` is NULL if all backups exist. */
void dbr_backup_schedule_report(struct dbr_backup_schedule *b,
                                const debros_detail *failure);

#endif
