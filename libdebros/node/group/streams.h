/* The streams of a group with other replicas. All groups above 0 use the same protocols,
 * so the node has one table that says whose stream an event is about. The streams of
 * group 0 have no head, and are not in the table. */
#ifndef DBR_GROUP_STREAMS_H
#define DBR_GROUP_STREAMS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/clock.h"
#include "multi/peer_id.h"

struct dbr_group;
struct dbr_group_commons;
struct dbr_stream_head;
struct dbr_swarm_event;

/* Opens a stream to `server` at `peer`, with its head. Errors of dbr_swarm_open(). */
int dbr_streams_open(struct dbr_group *group, uint64_t *stream, uint32_t protocol,
                     uint64_t server, const struct dbr_peer_id *peer, dbr_time now);
/* Takes the stream of `event`, whose message was `head`. False: it is for another cluster
 * or replica, or `head->from` is not at this peer, or memory is short. */
bool dbr_streams_accept(struct dbr_group *group, const struct dbr_swarm_event *event,
                        const struct dbr_stream_head *head);
/* NULL: none. */
struct dbr_group *dbr_streams_owner(const struct dbr_group_commons *commons,
                                    uint64_t stream);
/* The server at the other end of a stream of this group. */
uint64_t dbr_streams_server(const struct dbr_group *group,
                            const struct dbr_swarm_event *event);
void dbr_streams_closed(struct dbr_group *group, uint64_t stream);
/* Resets all streams of the group. Their last events find no owner. */
void dbr_streams_reset(struct dbr_group *group, dbr_time now);
void dbr_streams_finish(struct dbr_group *group);

#endif
