#include "group/news.h"

#include <stdarg.h>

#include "base/check.h"
#include "base/detail.h"
#include "group/internal.h"

void dbr_group_fail(struct dbr_group *group, int status, const char *format, ...)
{
    dbr_assert(status != 0);
    if (group->has_failed) {
        return;
    }
    va_list args;
    va_start(args, format);
    (void)dbr_detail_vset(&group->news.detail, status, format, args);
    va_end(args);
    group->news.failure = status;
    group->has_failed = true;
}

bool dbr_group_take_news(struct dbr_group *group, struct dbr_group_event *event)
{
    struct dbr_group_news *news = &group->news;
    if (news->failure != 0) {
        event->type = DBR_GROUP_FAILED;
        event->status = news->failure;
        event->detail = news->detail.text;
        news->failure = 0;
    } else if (news->has_new_servers) {
        event->type = DBR_GROUP_SERVERS;
        news->has_new_servers = false;
    } else if (news->needs_members) {
        event->type = DBR_GROUP_NEEDS_MEMBERS;
        news->needs_members = false;
    } else if (news->has_new_faults) {
        event->type = DBR_GROUP_FAULTS;
        news->has_new_faults = false;
    } else {
        return false;
    }
    return true;
}
