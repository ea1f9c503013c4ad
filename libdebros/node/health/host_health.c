#include "health/host_health.h"

#include <inttypes.h>

#include "base/exhaustion.h"
#include "cluster/commands.h"
#include "frame/frame.h"
#include "sql/activity/running.h"

#define JOURNAL "restore_is_not_finished" /* the namespace of `restore --all` */

void dbr_health_check_loop(struct dbr_checks *v)
{
    uint64_t limit = v->election_ms * 1000 * v->limits->loop_lag_percent / 100;
    uint64_t lag = v->host->loop_lag_us;
    dbr_checks_add(v, "loop_lag", "us", lag, limit);
    if (lag > limit) {
        dbr_checks_judge(v, DEBROS_DEGRADED,
                         "the node was blocked for %" PRIu64
                         " ms within the last minute: the "
                         "machine is overloaded, or the process was stopped",
                         lag / 1000);
    }
}

void dbr_health_check_flush(struct dbr_checks *v)
{
    const struct dbr_host *host = v->host;
    uint64_t running = host->flush_running_us;
    uint64_t value = running > v->limits->flush_us ? running : host->flush_p99_us;
    dbr_checks_add(v, "disk_flush", "us", value, v->limits->flush_us);
    if (running > v->limits->flush_stuck_us) {
        dbr_checks_judge(v, DEBROS_UNHEALTHY,
                         "the disk of '%s' has not finished a write for %" PRIu64
                         " ms: writes wait for it",
                         host->folder, running / 1000);
    } else if (value > v->limits->flush_us) {
        dbr_checks_judge(v, DEBROS_DEGRADED,
                         "the disk of '%s' is slow: 1 of 100 writes took %" PRIu64
                         " ms or longer",
                         host->folder, value / 1000);
    }
}

/* The name of a file can be that of another tenant's namespace. */
void dbr_health_check_permissions(struct dbr_checks *v)
{
    if (v->host->denied != NULL) {
        dbr_checks_add(v, "permissions", "files", 1, 0);
        dbr_checks_judge(v, DEBROS_DEGRADED,
                         "%s. Writes wait if they need it, and a start can fail",
                         v->caller->kind == DBR_CALLER_TENANT
                             ? "this member may not use one of its files"
                             : v->host->denied);
    }
}

void dbr_health_check_disk(struct dbr_checks *v)
{
    const struct dbr_host *host = v->host;
    uint64_t least = host->disk_reserve + v->limits->disk_free;
    dbr_checks_add_floor(v, "disk_free", "bytes", host->disk_free, least);
    if (host->disk_free < least) {
        const char *part = host->disk_part != NULL ? host->disk_part : "";
        dbr_checks_judge(v, DEBROS_DEGRADED,
                         "only %" PRIu64
                         " MiB are free in '%s%s%s', and writes must leave %" PRIu64
                         " MiB: make room",
                         host->disk_free >> 20, host->folder, *part != '\0' ? "/" : "",
                         part, host->disk_reserve >> 20);
    }
    uint64_t waits = host->log_waits_ms > host->apply_waits_ms ? host->log_waits_ms
                                                               : host->apply_waits_ms;
    dbr_checks_add(v, "disk_writes", "ms", waits, 0);
    if (host->log_waits_ms > 0 && host->log_short_of != DEBROS_ENOSPC) {
        dbr_checks_judge(v, DEBROS_UNHEALTHY,
                         "the log in '%s' could not be written for %" PRIu64 " ms: %s",
                         host->folder, host->log_waits_ms,
                         dbr_exhaustion_text(host->log_short_of));
    } else if (host->log_waits_ms > 0 && host->apply_waits_ms == 0) {
        dbr_checks_judge(v, DEBROS_UNHEALTHY,
                         "no space left in '%s' for %" PRIu64
                         " ms: writes wait until there is room",
                         host->folder, host->log_waits_ms);
    } else if (host->apply_waits_ms > 0) {
        dbr_checks_judge(v, DEBROS_UNHEALTHY,
                         "the databases in '%s' could not be written for %" PRIu64
                         " ms: %s",
                         host->folder, host->apply_waits_ms, host->apply_detail);
    } else if (v->replica.is_at_reserve) {
        dbr_checks_judge(
            v, DEBROS_UNHEALTHY,
            "no space left in '%s' beside the reserve of %" PRIu64
            " MiB: writes that add data are refused; delete data, or make room",
            host->folder, v->replica.disk->reserve >> 20);
    }
}

void dbr_health_check_backup(struct dbr_checks *v)
{
    const struct dbr_access_namespace *journal =
        dbr_access_namespace(v->core->access, dbr_bytes(JOURNAL, sizeof(JOURNAL) - 1));
    bool is_restoring = journal != NULL && journal->created != 0;
    if (!v->host->makes_backups && !is_restoring) {
        return;
    }
    dbr_checks_add(v, "backup", "ms", v->host->backup_late_ms, 0);
    if (is_restoring) {
        dbr_checks_judge(v, DEBROS_DEGRADED,
                         "`debros restore --all` has not finished: wait, run it again, "
                         "or give up with `debros ns drop " JOURNAL " --now`");
    } else if (v->host->backup_late_ms > 0 && v->host->has_all_backups) {
        dbr_checks_judge(v, DEBROS_DEGRADED, "%s", v->host->backup_detail);
    } else if (v->host->backup_late_ms > 0) {
        dbr_checks_judge(v, DEBROS_DEGRADED,
                         "no backup could be made for %" PRIu64 " ms: %s",
                         v->host->backup_late_ms, v->host->backup_detail);
    }
}

void dbr_health_check_queue(struct dbr_checks *v)
{
    uint64_t limit = (uint64_t)v->host->max_pending * v->limits->queue_percent / 100;
    dbr_checks_add(v, "queue", "requests", v->host->pending, limit);
    if (v->host->pending > limit) {
        dbr_checks_judge(v, DEBROS_DEGRADED,
                         "%" PRIu32 " of %" PRIu32
                         " requests are pending: above it they are refused "
                         "(EBUSY)",
                         v->host->pending, v->host->max_pending);
    }
}

/* Never unhealthy: a migration may take hours. Any role can ask for the health, so the
 * reason tells only what `debros requests` would show to the caller. */
void dbr_health_check_statements(struct dbr_checks *v, const struct dbr_caller *caller)
{
    struct dbr_activity oldest;
    char id[DBR_ACTIVITY_ID_SIZE];
    char key[DBR_PEER_ID_TEXT_SIZE];
    uint32_t slow_ms = v->core->config.slow_ms;
    uint32_t limit =
        slow_ms > v->limits->statement_ms ? slow_ms : v->limits->statement_ms;
    bool may_see = dbr_running_oldest(&oldest, v->core->router, caller, v->now);
    dbr_checks_add(v, "statements", "ms", oldest.age_ms, limit);
    if (oldest.age_ms > limit && may_see) {
        dbr_checks_judge(
            v, DEBROS_DEGRADED,
            "a %s of %s in '%s' has run for %" PRIu64
            " ms: `debros requests` shows it, and `debros requests cancel %s` stops it",
            dbr_activity_kind_name(oldest.kind), dbr_peer_id_text(&oldest.caller, key),
            dbr_namespace_is_valid(oldest.ns) ? oldest.ns : "?", oldest.age_ms,
            dbr_activity_id_text(oldest.id, id));
    } else if (oldest.age_ms > limit) {
        dbr_checks_judge(v, DEBROS_DEGRADED,
                         "a statement of another caller has run for %" PRIu64 " ms",
                         oldest.age_ms);
    }
}

/* The node works as well as it does without tenants, so it stays healthy. */
void dbr_health_check_memory_limit(struct dbr_checks *v)
{
    if (v->host->lacks_memory_limit) {
        dbr_checks_add(v, "memory_limit", "bytes", 0, 0);
        dbr_checks_judge(
            v, DEBROS_HEALTHY,
            "max_memory does not stop every statement, because this program has used "
            "SQLite before it loaded libdebros: load libdebros first");
    }
}
