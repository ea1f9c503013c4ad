/* The groups in use that have no replica here. Each has a machine of sql/ without
 * consensus (sql/route/siblings.h), which sends its requests to a member with a replica.
 * That member passes them on to the leader, and names it in the answers, which saves this
 * hop. If no answers come, a probe gets past a member that is cut off.
 *
 * A forwarder dials when it has a request. If it reaches no replica, the leader of group
 * 0 passes its requests on. An idle one has no stream, so its connection may close. */
#ifndef DBR_DIRECTORY_FORWARDERS_H
#define DBR_DIRECTORY_FORWARDERS_H

#include <stdbool.h>

#include "base/clock.h"

#define DBR_FORWARDERS_MAX 1024U
/* Of the slowest line that does not count as cut. */
#define DBR_FORWARDERS_BYTES_PER_MS 4U

struct dbr_core;
struct dbr_peer_id;
struct dbr_sql_event;

/* Takes the reply of an event DBR_SQL_DONE. */
typedef void (*dbr_answer_cb)(struct dbr_core *core, const struct dbr_sql_event *event,
                              dbr_time now);

int dbr_forwarders_create(struct dbr_core *core, dbr_time now);
void dbr_forwarders_destroy(struct dbr_core *core);
/* The directory has changed. */
void dbr_forwarders_wake(struct dbr_core *core);
/* The peer has connected or left. */
void dbr_forwarders_connection(struct dbr_core *core, const struct dbr_peer_id *peer);
bool dbr_forwarders_pump(struct dbr_core *core, dbr_time now, dbr_answer_cb take);
dbr_time dbr_forwarders_deadline(const struct dbr_core *core);
void dbr_forwarders_expire(struct dbr_core *core, dbr_time now);

#endif
