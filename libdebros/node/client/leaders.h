/* The members to which a client sends the requests of the groups above 0
 * (sql/route/routes.h). It dials the leaders of the groups that it uses. For a group
 * whose leader is not connected it takes another replica, or any member, which forwards
 * the requests. */
#ifndef DBR_CLIENT_LEADERS_H
#define DBR_CLIENT_LEADERS_H

#include "base/clock.h"
#include "multi/peer_id.h"

#define DBR_LEADERS_MAX 16U /* connections beside the pool */
/* A leader keeps its connection for so long without a request: while other leaders wait
 * for a place, and otherwise. */
#define DBR_LEADERS_YIELD_MS 60000U
#define DBR_LEADERS_IDLE_MS  600000U
/* The pause after a dial doubles, unless the connection has lasted. */
#define DBR_LEADERS_PAUSE_MS     2000U
#define DBR_LEADERS_PAUSE_MAX_MS 600000U

struct dbr_core;

/* The contacts have changed: chooses the member of each group. */
void dbr_leaders_choose(struct dbr_core *core, dbr_time now);
dbr_time dbr_leaders_deadline(const struct dbr_core *core);
/* At the deadline, after a choice. Returns the number of the contacts to dial now. */
size_t dbr_leaders_look(struct dbr_peer_id out[DBR_LEADERS_MAX], struct dbr_core *core,
                        dbr_time now);

#endif
