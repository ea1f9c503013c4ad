/* Events for the node that wait for the next poll. They need no memory, so none is lost.
 */
#ifndef DBR_GROUP_NEWS_H
#define DBR_GROUP_NEWS_H

#include <stdbool.h>

#include "group/group.h"

struct dbr_group_news {
    bool has_new_servers;
    bool needs_members;
    bool has_new_faults;
    int failure; /* 0: none, or it was reported */
    debros_detail detail;
};

/* The group cannot continue. Only the first reason is reported. */
#ifdef __GNUC__
__attribute__((format(printf, 3, 4)))
#endif
void dbr_group_fail(struct dbr_group *group, int status, const char *format, ...);
/* False: there is none. */
bool dbr_group_take_news(struct dbr_group *group, struct dbr_group_event *event);

#endif
