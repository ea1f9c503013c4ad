/* A member has one machine for each of its replicas, and one without consensus, a
 * forwarder, for each other group in use. These siblings share the client id and the
 * sequence of the machine of group 0, their home. So a write keeps its key when it
 * changes the group. On the home, the functions of sql.h choose the sibling by the
 * namespace. */
#ifndef DBR_SQL_ROUTE_SIBLINGS_H
#define DBR_SQL_ROUTE_SIBLINGS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/clock.h"
#include "base/hash.h"
#include "base/list.h"
#include "multi/peer_id.h"

struct dbr_sql;
struct dbr_sql_reply;
struct dbr_task;

/* What group 0 has said about the requests below an id: see router.h. */
struct dbr_sql_lookup {
    uint64_t id;      /* of the question that is on its way; 0: none */
    uint64_t below;   /* the id of the last one that was answered */
    uint64_t changed; /* the copy that decides about them */
    dbr_time ask_at;  /* the next question, not before */
};

struct dbr_sql_siblings {
    struct dbr_list ring;
    UT_hash_handle hh;
    uint64_t key; /* in `table` of the home; 0: it is not there */
    struct dbr_sql_lookup lookup;
    struct dbr_peer_id leader; /* that has answered a request; none: there is no news */
    bool wants_copy;
    /* The home's. */
    struct dbr_sql_siblings *table;
    struct dbr_sibling_stream *streams; /* who has opened which */
    struct dbr_task *forwarders_task;
    uint32_t n_replicas; /* of groups above 0 */
    bool holds;          /* the home: see dbr_siblings_hold() */
};

/* Makes a forwarder, which its caller owns. NULL: out of memory. */
typedef struct dbr_sql *(*dbr_sql_make_forwarder)(void *data, uint32_t group);
/* `task` is woken together with the task of any forwarder. */
void dbr_siblings_set_maker(struct dbr_sql *home, dbr_sql_make_forwarder make, void *data,
                            struct dbr_task *task);

/* Begin with the home. NULL: `sql` is the last. */
struct dbr_sql *dbr_siblings_next(const struct dbr_sql *sql);
/* Before an input that the owner of `sql` does not know of. */
void dbr_siblings_wake(struct dbr_sql *sql);
/* True: since the last call, a request was answered that only the leader answers. */
bool dbr_siblings_take_leader(struct dbr_sql *sql, struct dbr_peer_id *leader);
/* Whether a request has asked for a newer copy of the rights. */
bool dbr_siblings_has_request(const struct dbr_sql *sql);
void dbr_siblings_forget_request(struct dbr_sql *sql);

/* While it holds, the replicas of the other groups run no request for a namespace, but
 * reads of the level NONE. */
void dbr_siblings_hold(struct dbr_sql *home, bool holds);

/* ---- For the files of this folder ---- */

/* False: out of memory. */
bool dbr_siblings_join(struct dbr_sql *sql);
void dbr_siblings_leave(struct dbr_sql *sql);
/* Remembers who has opened a stream. Without memory it does not. */
void dbr_siblings_note_stream(struct dbr_sql *sql, uint64_t stream);
/* NULL: it is not remembered. */
struct dbr_sql *dbr_siblings_of_stream(const struct dbr_sql *home, uint64_t stream);
void dbr_siblings_forget_stream(struct dbr_sql *home, uint64_t stream);
/* The group of a namespace. Until the access table of group 0 is known, the replicas of
 * this member answer for their own namespaces. */
uint32_t dbr_siblings_group_of(const struct dbr_sql *home, const char *ns);
/* The machine for the requests of a group: its replica if that has a place and rows.
 * NULL: out of memory, or there can be no such group. */
struct dbr_sql *dbr_siblings_of_group(struct dbr_sql *sql, uint32_t group);
/* The same for a new request, and wakes it. With `group` 0, the namespace decides. */
struct dbr_sql *dbr_siblings_choose(struct dbr_sql *sql, uint32_t group, const char *ns);
/* Group 0 has answered the question `id`. `reply` can be NULL. */
void dbr_siblings_answered(struct dbr_sql *sql, uint64_t id,
                           const struct dbr_sql_reply *reply);
/* The parked requests are looked at again. */
void dbr_siblings_unpark(struct dbr_sql *sql);

#endif
