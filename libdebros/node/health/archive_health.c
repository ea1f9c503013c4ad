#include "health/archive_health.h"

#include <inttypes.h>

#include "frame/frame.h"

#define MISSED_NOTES 3U
#define INTERVAL_MS  300000U /* of an archiver that has not told its own */
#define NOT_WHOLE    1U      /* the note of an archiver that can promise no time */

void dbr_health_check_archive(struct dbr_checks *v)
{
    const struct dbr_access *access = v->core->access;
    if (access->archived_until == 0) {
        return;
    }
    uint64_t interval = access->archive_interval;
    /* A note has whole seconds. */
    uint64_t limit = MISSED_NOTES * (interval != 0 ? interval : INTERVAL_MS) + 1000;
    uint64_t until = access->archived_until * 1000;
    uint64_t now = v->core->sql_wall_ms > 0 ? (uint64_t)v->core->sql_wall_ms : 0;
    bool is_whole = access->archived_until != NOT_WHOLE;
    dbr_checks_add(v, "archive", "ms", is_whole && now > until ? now - until : 0, limit);
    if (!is_whole) {
        dbr_checks_judge(v, DEBROS_DEGRADED,
                         "the archive does not have all namespaces yet: read the log of "
                         "`debros archive run`. If you want no archive, run "
                         "`debros ns set '*' archived_until=`");
    } else if (now > until + limit) {
        dbr_checks_judge(v, DEBROS_DEGRADED,
                         "the archive may lack the last %" PRIu64
                         " s: start `debros archive run`, or read its log. If you want "
                         "no archive, run `debros ns set '*' archived_until=`",
                         (now - until) / 1000);
    } else if (until > now + limit) {
        dbr_checks_judge(v, DEBROS_DEGRADED,
                         "archived_until is %" PRIu64
                         " s in the future, so the age of the archive is not known: "
                         "compare `date -u`, and turn on NTP",
                         (until - now) / 1000);
    }
}
