/* Log lines for the administrator: one line for each event in the cluster, none for
 * requests. */
#ifndef DBR_MEMBERSHIP_EVENT_LOG_H
#define DBR_MEMBERSHIP_EVENT_LOG_H

#include <stdbool.h>

#include "multi/peer_id.h"

struct dbr_core;
struct dbr_members;

void dbr_event_log_connection(const struct dbr_core *core, const struct dbr_peer_id *peer,
                              bool is_open);
/* After the members were replaced. */
void dbr_event_log_members(const struct dbr_core *core, const struct dbr_members *old);
/* Warns once each time that dbr_group_is_unlisted() has become true. */
void dbr_event_log_unlisted(struct dbr_core *core);

#endif
