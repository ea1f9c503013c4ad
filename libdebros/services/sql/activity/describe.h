/* A pending request in the terms of activity.h. */
#ifndef DBR_SQL_ACTIVITY_DESCRIBE_H
#define DBR_SQL_ACTIVITY_DESCRIBE_H

#include "command/redact.h"
#include "sql/activity/activity.h"
#include "sql/pending.h"

struct dbr_sql;

/* An id is a hash. So it shows neither the key of a request nor the number of a cursor,
 * and nobody can give a request the id of another one. */
uint64_t dbr_describe_write_id(const struct dbr_sql_transaction *transaction);
uint64_t dbr_describe_transaction_id(const struct dbr_peer_id *caller, uint64_t seed);
uint64_t dbr_describe_stream_id(const struct dbr_sql *sql, int64_t cursor);
uint64_t dbr_describe_id(const struct dbr_sql *sql, const struct dbr_pending *p);

/* False: it is the cluster's own, a watch, or the end of a transaction or a stream. */
bool dbr_describe_is_shown(const struct dbr_pending *p);
/* The number of the cursor that `p` names; 0: it names none. */
int64_t dbr_describe_cursor(const struct dbr_pending *p);
enum dbr_activity_kind dbr_describe_kind(const struct dbr_pending *p);
enum dbr_activity_state dbr_describe_state(const struct dbr_sql *sql,
                                           const struct dbr_pending *p);
/* All but its SQL. `ns` is borrowed from `p`, and can have control characters. */
struct dbr_activity dbr_describe(const struct dbr_sql *sql, const struct dbr_pending *p,
                                 dbr_time now);
/* A command has only its name, such as "kv.put". A step of a cursor has no text. */
void dbr_describe_sql(struct dbr_redacted *out, const struct dbr_pending *p);

/* Whether `viewer` may see and cancel what `caller` does in `ns`. */
bool dbr_describe_may_see(const struct dbr_sql *sql, const struct dbr_caller *viewer,
                          const struct dbr_peer_id *caller, const char *ns);
/* Tells apart the namespaces that have had this name. */
uint64_t dbr_describe_created(const struct dbr_sql *sql, const char *ns);
/* An earlier namespace with this name had other admins. So to see what `caller` has begun
 * there, `viewer` needs the role for all namespaces. */
bool dbr_describe_is_hidden(const struct dbr_sql *sql, const struct dbr_caller *viewer,
                            const struct dbr_peer_id *caller, const char *ns,
                            uint64_t created);

#endif
