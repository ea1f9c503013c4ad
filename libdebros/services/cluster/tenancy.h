/* The transactions on _system for roles, access codes and the life of a namespace.
 * access/access.h describes the rows. Each condition is a statement of the transaction,
 * so no request wins a race against a revocation or a drop. Peers are ids as text. */
#ifndef DBR_CLUSTER_TENANCY_H
#define DBR_CLUSTER_TENANCY_H

#include "access/limits.h"
#include "cluster/commands.h"
#include "cluster/drops.h"
#include "command/types.h"

#define DBR_CODES_MAX 8192 /* the size of their pool: see access/pools.h */

struct dbr_code {
    const uint8_t *key; /* the public key, 32 bytes */
    debros_bytes ns;
    uint32_t rights;
    uint32_t ttl_s;
    uint32_t uses;
};

/* Fails unless `peer` is an admin of `ns`. */
void dbr_tenancy_need_admin(struct dbr_commands *c, const char *ns, const char *peer);
/* Fails with dbr_tenancy_unseen if `ns` was created or undropped after the index `seen`.
 * So a change that was stuck does not hit the next namespace with that name. */
void dbr_tenancy_need_seen(struct dbr_commands *c, const char *ns, uint64_t seen);
extern const struct dbr_refusal dbr_tenancy_unseen;

/* A `ttl_s` of 0: the grant does not expire. */
void dbr_tenancy_grant(struct dbr_commands *c, const char *ns, const char *peer,
                       uint32_t rights, const char *by, const char *note, uint32_t ttl_s);
void dbr_tenancy_revoke(struct dbr_commands *c, const char *ns, const char *peer);
void dbr_tenancy_add_code(struct dbr_commands *c, const struct dbr_code *code,
                          const char *by);
/* `id`: see dbr_invite_id(). In "*" it can be the code of any namespace. */
void dbr_tenancy_revoke_code(struct dbr_commands *c, const char *ns, const char *id);
/* Takes one use of the code, and adds its roles to those of `peer`. */
void dbr_tenancy_redeem(struct dbr_commands *c, const struct dbr_code *code,
                        const char *peer);

/* Fails unless `by` may give a limit, or its ceiling, this value. `by` is NULL for a
 * member. */
void dbr_tenancy_need_limit(struct dbr_commands *c, const char *ns, const char *by,
                            enum dbr_limit limit, bool is_ceiling, uint64_t value);
/* A value of 0 removes the setting. */
void dbr_tenancy_set(struct dbr_commands *c, const char *ns, const char *setting,
                     uint64_t value);
/* "archived_until" or "archive_interval". No other group copies them. */
void dbr_tenancy_note_archive(struct dbr_commands *c, const char *setting,
                              uint64_t value);
void dbr_tenancy_drop(struct dbr_commands *c, const char *ns);
void dbr_tenancy_undrop(struct dbr_commands *c, const char *ns);
/* Drops `ns` for ever, with its roles, codes and settings. The name stays taken until its
 * database is empty (DBR_CMD_ERASE) and dbr_tenancy_end_erase() has run. */
void dbr_tenancy_begin_erase(struct dbr_commands *c, const char *ns);
/* `index`: the log entry of dbr_tenancy_begin_erase(). */
void dbr_tenancy_end_erase(struct dbr_commands *c, const char *ns, uint64_t index);

#endif
