/* The machines of a router (sql/router.h). A member has one for each of its replicas, and
 * one without consensus, a forwarder, for each other group in use. A client has only that
 * of group 0. */
#ifndef DBR_SQL_ROUTE_SIBLINGS_H
#define DBR_SQL_ROUTE_SIBLINGS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/clock.h"
#include "base/hash.h"
#include "base/list.h"
#include "multi/peer_id.h"

struct dbr_router;
struct dbr_sql;
struct dbr_sql_reply;

struct dbr_sql_siblings {
    struct dbr_list link; /* in `machines` of the router */
    UT_hash_handle hh;
    uint64_t key;              /* in `table` of the router */
    struct dbr_peer_id leader; /* that has answered a request; none: there is no news */
};

/* Before an input that the owner of `sql` does not know of. */
void dbr_siblings_wake(struct dbr_sql *sql);
/* True: since the last call, a request was answered that only the leader answers. */
bool dbr_siblings_take_leader(struct dbr_sql *sql, struct dbr_peer_id *leader);
/* Whether a request has asked for a newer copy of the rights. */
bool dbr_siblings_has_request(const struct dbr_sql *sql);
void dbr_siblings_forget_request(struct dbr_sql *sql);

/* ---- For the files of this folder ---- */

/* The machine of group 0. It also has the requests whose group is not known. */
struct dbr_sql *dbr_siblings_first(const struct dbr_router *router);
/* NULL: `sql` is the last. */
struct dbr_sql *dbr_siblings_next(const struct dbr_sql *sql);

#define DBR_FOREACH_SIBLING(sql, router)                                                 \
    for (struct dbr_sql * (sql) = dbr_siblings_first(router); (sql) != NULL;             \
         (sql) = dbr_siblings_next(sql))

/* False: out of memory. */
bool dbr_siblings_join(struct dbr_sql *sql);
void dbr_siblings_leave(struct dbr_sql *sql);
/* Remembers who has opened a stream. Without memory it does not. */
void dbr_siblings_note_stream(struct dbr_sql *sql, uint64_t stream);
/* NULL: it is not remembered. */
struct dbr_sql *dbr_siblings_of_stream(const struct dbr_router *router, uint64_t stream);
void dbr_siblings_forget_stream(struct dbr_router *router, uint64_t stream);
/* The group of a namespace. Until the access table of group 0 is known, the replicas of
 * this member answer for their own namespaces. */
uint32_t dbr_siblings_group_of(const struct dbr_router *router, const char *ns);
/* The machine for the requests of a group: its replica if that has a place and rows.
 * NULL: out of memory, or there can be no such group. */
struct dbr_sql *dbr_siblings_of_group(struct dbr_router *router, uint32_t group);
/* The same for a new request. With `group` 0, the namespace decides. It wakes that
 * machine, and the first one. */
struct dbr_sql *dbr_siblings_choose(struct dbr_router *router, uint32_t group,
                                    const char *ns);
/* Group 0 has answered the question `id`. `reply` can be NULL. */
void dbr_siblings_answered(struct dbr_router *router, uint64_t id,
                           const struct dbr_sql_reply *reply);
/* The requests that wait for these tables are looked at again. */
void dbr_siblings_access_changed(struct dbr_sql *sql);

#endif
