/* The pools of the store (access/pools.h): snapshots of transactions, streamed results
 * and backups. Each of these has a slot, which belongs to the connection of its last
 * request: its owner (sql/owners.h).
 *
 * When an owner has left, its slots are free at once. What had them stays for a moment
 * while there is room, because the client may only have moved to another member. Its next
 * request then takes a slot again. */
#ifndef DBR_STORE_SLOTS_H
#define DBR_STORE_SLOTS_H

#include "access/pools.h"
#include "command/job.h"
#include "os/mutex.h"

struct dbr_store;

/* A zeroed one is not taken. */
struct dbr_slot {
    struct dbr_list link; /* in `taken` */
    enum dbr_pool_kind kind;
    struct dbr_pool_holder *holder; /* NULL: it is not taken */
    uint64_t owner;
    const struct dbr_store *store;
    char ns[DBR_SQL_MAX_NAME + 1];
    int64_t left_ms;
    atomic_bool is_left; /* its owner has ended, at `left_ms` */
};

struct dbr_slots {
    struct dbr_mutex lock; /* of all fields here and in the slots; no lock follows it */
    struct dbr_pool pools[DBR_STORE_POOLS];
    size_t n_left[DBR_STORE_POOLS];
    struct dbr_list taken;
    atomic_uint n_stores; /* that use them: all of one node */
    atomic_size_t n_open; /* their open databases, and the bound of these: idle.h */
    atomic_size_t max_open;
};

void dbr_slots_init(struct dbr_slots *slots);
void dbr_slots_finish(struct dbr_slots *slots);

/* Takes `slot` for the namespace of `job`, or gives a taken one to the owner of `job`.
 * Returns 0, EBUSY, ENOMEM, or ECANCELED: nobody waits for the job. */
int dbr_slot_take(struct dbr_store *store, struct dbr_slot *slot, enum dbr_pool_kind kind,
                  const struct dbr_query_job *job, debros_detail *why);
/* The same. False: the reply of the job has the error. */
bool dbr_slot_take_or_fail(struct dbr_store *store, struct dbr_slot *slot,
                           enum dbr_pool_kind kind, struct dbr_query_job *job);
/* It need not be taken. */
void dbr_slot_give_back(struct dbr_store *store, struct dbr_slot *slot);
/* Whether what had the slot must end now, because its owner has ended. */
bool dbr_slot_is_over(struct dbr_store *store, const struct dbr_slot *slot);
void dbr_slots_leave(struct dbr_store *store, uint64_t owner);
/* The same when a namespace has moved away: its requests go to another group, so nobody
 * can end what it has here. */
void dbr_slots_leave_namespace(struct dbr_store *store, const char *ns);

#endif
