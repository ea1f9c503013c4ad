/* Keeps the access table of this member (core->access), and acts on its changes: the
 * class of connected tenants, their streams, and the lines in the log. */
#ifndef DBR_MEMBERSHIP_TENANTS_H
#define DBR_MEMBERSHIP_TENANTS_H

#include "access/access.h"
#include "access/pools.h"
#include "base/clock.h"
#include "swarm/swarm.h"

struct dbr_core;

struct dbr_tenants {
    dbr_time tell_at; /* the host hears of new namespaces */
    dbr_time classify_at; /* when to check the class of all connected tenants */
    dbr_time sweep_at;    /* when to look for dropped namespaces whose time is over */
    dbr_time expiry_at;   /* when to look for grants that have expired */
    dbr_time prove_at;    /* when to try again to delete them, without an agreed time */
    uint64_t prove_ms;    /* the pause before that */
    uint64_t acted_time;  /* the time of the table when the connections were checked */
    struct dbr_pool_log connections;
};

/* Takes the table as of the log entry `index`. An older one than the present one is
 * ignored. NULL: it could not be read, and requests wait for the next one. */
void dbr_tenants_take(struct dbr_core *core, struct dbr_access *table, uint64_t index,
                      dbr_time now);
/* A peer has connected or left. The swarm knows a tenant only while it is connected,
 * because there can be more tenants than it has room for. */
void dbr_tenants_classify(struct dbr_core *core, const struct dbr_peer_id *peer,
                          dbr_time now);
/* The member was removed. It is connected only until its replicas have left. */
bool dbr_tenants_only_leaves(const struct dbr_core *core, const struct dbr_peer_id *peer);
/* The caller of the requests on a connection. A removed member that stays connected for
 * the groups above 0 counts as a tenant. */
struct dbr_caller dbr_tenants_caller(const struct dbr_core *core,
                                     const struct dbr_peer_id *peer,
                                     enum dbr_peer_class cls);

int dbr_tenants_create(struct dbr_core *core, dbr_time now);
void dbr_tenants_destroy(struct dbr_core *core);
dbr_time dbr_tenants_deadline(const struct dbr_core *core);
void dbr_tenants_expire(struct dbr_core *core, dbr_time now);

#endif
