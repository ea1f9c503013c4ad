/* A member has one machine for each of its replicas, and one without consensus, a
 * forwarder, for each other group in use. These siblings share the client id and the
 * sequence of the machine of group 0, their home. So a write keeps its key when it
 * changes the group. On the home, the functions of sql.h choose the sibling by the
 * namespace. */
#ifndef DBR_SQL_SIBLINGS_H
#define DBR_SQL_SIBLINGS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/clock.h"
#include "base/list.h"

struct dbr_sql;
struct dbr_sql_reply;

/* What group 0 has said about the requests below an id: see router.h. */
struct dbr_sql_lookup {
    uint64_t id;      /* of the question that is on its way; 0: none */
    uint64_t below;   /* the id of the last one that was answered */
    uint64_t changed; /* the copy that decides about them */
    dbr_time ask_at;  /* the next question, not before */
};

struct dbr_sql_siblings {
    struct dbr_list ring;
    struct dbr_sql_lookup lookup;
    bool is_awake; /* a sibling has given it input */
    bool wants_copy;
};

/* Makes a forwarder, which its caller owns. NULL: out of memory. */
typedef struct dbr_sql *(*dbr_sql_make_forwarder)(void *data, uint32_t group);
void dbr_siblings_set_maker(struct dbr_sql *home, dbr_sql_make_forwarder make,
                            void *data);

/* Begin with the home. NULL: `sql` is the last. */
struct dbr_sql *dbr_siblings_next(const struct dbr_sql *sql);
/* Before an input that the owner of `sql` does not know of. */
void dbr_siblings_wake(struct dbr_sql *sql);
/* Whether it was woken since the last call. */
bool dbr_siblings_take_wake(struct dbr_sql *sql);
/* Whether a request has asked for a newer copy of the rights. */
bool dbr_siblings_has_wish(const struct dbr_sql *sql);
void dbr_siblings_forget_wish(struct dbr_sql *sql);

/* ---- For the files of this folder ---- */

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
