/* Lets each member know the faults of all groups. It keeps one stream with the leader of
 * group 0, and reports its replicas when they change. That leader judges each group by
 * the report of its leader, and tells all members when the faults change. A report counts
 * only while its member is heard, so the leader pings the quiet ones that have replicas.
 * See cluster/group_report.h. */
#ifndef DBR_DIRECTORY_REPORTS_H
#define DBR_DIRECTORY_REPORTS_H

#include "base/buf.h"
#include "base/clock.h"
#include "multi/peer_id.h"

/* Election timeouts before a ping, and for its answer. */
#define DBR_REPORTS_SILENT_ELECTIONS 3U

struct dbr_core;
struct dbr_swarm_event;

struct dbr_reports {
    uint64_t stream; /* to `leader`; 0: none */
    struct dbr_peer_id leader;
    struct dbr_buf own;    /* as it was sent; at the leader: as it would be */
    struct dbr_buf faults; /* the leader's report; empty: there is none */
    dbr_time known_at;     /* the last look at which there was one, or the first look */
    struct dbr_reporter *reporters; /* the leader's, by peer */
};

/* In each look at the directory. */
void dbr_reports_look(struct dbr_core *core, dbr_time now);
void dbr_reports_stream(struct dbr_core *core, const struct dbr_swarm_event *event,
                        dbr_time now);
/* At the leader of group 0: the number of groups above 0 that a member leads. */
uint32_t dbr_reports_count_leads(const struct dbr_core *core,
                                 const struct dbr_peer_id *peer);
/* The member is connected, but answers no ping. See dbr_swarm_is_silent(). */
bool dbr_reports_is_silent(const struct dbr_core *core, const struct dbr_peer_id *peer,
                           dbr_time now);
void dbr_reports_finish(struct dbr_core *core);

#endif
