#include "health/checks.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "cluster/members/names.h"
#include "frame/frame.h"
#include "membership/membership.h"
#include "base/text.h"

void dbr_checks_judge(struct dbr_checks *v, enum debros_health_state state,
                      const char *reason, ...)
{
    char text[DBR_CHECK_REASON_SIZE];
    va_list args;
    va_start(args, reason);
    dbr_text_format(text, sizeof(text), reason, args);
    va_end(args);
    debros_check *check = &v->checks[v->n - 1];
    check->state = state;
    check->reason = dbr_arena_strdup(v->arena, text);
    v->failed = v->failed || check->reason == NULL;
}

void dbr_checks_add(struct dbr_checks *v, const char *name, const char *unit,
                    uint64_t value, uint64_t limit)
{
    dbr_assert(v->n < DBR_CHECKS_MAX);
    v->checks[v->n++] = (debros_check){
        .name = name, .unit = unit, .value = value, .limit = limit, .reason = ""};
}

void dbr_checks_add_floor(struct dbr_checks *v, const char *name, const char *unit,
                          uint64_t value, uint64_t limit)
{
    dbr_checks_add(v, name, unit, value, limit);
    v->checks[v->n - 1].is_floor = true;
}

void dbr_short_ids_add(const struct dbr_checks *v, struct dbr_short_ids *names,
                       const char *id)
{
    struct dbr_peer_id peer;
    size_t len = strlen(id);
    if (names->n++ >= DBR_SHORT_IDS_MAX) {
        return;
    }
    const char *name = dbr_peer_id_parse(&peer, id, len) == 0
                           ? dbr_member_unique_name(&v->core->membership->members, &peer)
                           : NULL;
    const char *comma = names->n > 1 ? ", " : "";
    const char *end = len > DBR_LOG_PEER_LEN ? id + len - DBR_LOG_PEER_LEN : id;
    char *at = names->text + names->len;
    size_t left = sizeof(names->text) - names->len;
    names->len +=
        (size_t)(name != NULL ? snprintf(at, left, "%s%s (%s)", comma, name, end)
                              : snprintf(at, left, "%s%s", comma, end));
}

const char *dbr_short_ids_text(struct dbr_short_ids *names)
{
    if (names->n > DBR_SHORT_IDS_MAX) {
        (void)snprintf(names->text + names->len, sizeof(names->text) - names->len,
                       " and %zu more", names->n - DBR_SHORT_IDS_MAX);
    }
    return names->text;
}
