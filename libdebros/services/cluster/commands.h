/* The transactions that change the cluster's own tables in the database _system: creating
 * a cluster, adding and removing members, creating namespaces. This file builds only the
 * SQL text; sql/ sends it through the log. */
#ifndef DBR_CLUSTER_COMMANDS_H
#define DBR_CLUSTER_COMMANDS_H

#include "cluster/members/members.h"
#include "command/types.h"
#include "multi/multiaddr.h"

#define DBR_COMMANDS_MAX 48
#define DBR_INVITES_MAX  16384 /* join tokens that can be used */

#define DBR_INVITE_TTL_MAX_S 604800U

/* What it means when a statement does not change the expected number of rows. */
struct dbr_refusal {
    int status;
    int reason;
    const char *text;
};

/* Statements under construction. Everything is copied into `arena`. */
struct dbr_commands {
    struct dbr_arena *arena;
    debros_statement statements[DBR_COMMANDS_MAX];
    int32_t expect[DBR_COMMANDS_MAX];
    const struct dbr_refusal *refusals[DBR_COMMANDS_MAX]; /* static, or NULL */
    bool is_full; /* dbr_access_is_full(): grants and settings get no new row */
    size_t n;
    bool failed; /* memory was short */
};

void dbr_commands_init(struct dbr_commands *commands, struct dbr_arena *arena);
/* Adds a statement. With a `refusal`, it must change exactly one row. */
void dbr_commands_add(struct dbr_commands *commands, const struct dbr_refusal *refusal,
                      const char *sql, const debros_value *params, size_t n_params);

/* Creates the tables, with the first member, its admin key and the namespace
 * `default`. */
void dbr_commands_bootstrap(struct dbr_commands *commands, const uint8_t cluster_id[16],
                            const struct dbr_peer_id *node,
                            const struct dbr_peer_id *operator_id);
/* Rewrites the tables for a cluster that starts again from the databases of one member:
 * only this member is left. The admin keys of the others end, unless no other admin would
 * be left. `operator_id`, which can be none, is added only if the node was removed. */
void dbr_commands_recover(struct dbr_commands *commands, const uint8_t cluster_id[16],
                          const struct dbr_peer_id *node,
                          const struct dbr_peer_id *operator_id);
/* The token is valid while `by`, a peer id as text, is an admin. */
void dbr_commands_invite(struct dbr_commands *commands, const uint8_t key[32],
                         uint64_t expires, const char *by);
/* `id`: see dbr_invite_id(). */
void dbr_commands_cancel_invite(struct dbr_commands *commands, const char *id);
/* Uses up the join token (ECONFLICT: it is unknown, used or expired) and adds the node
 * and, if given, its admin key. The same node may repeat this with the same token while
 * it is a member. The admin key of its earlier attempt ends then. */
void dbr_commands_join(struct dbr_commands *commands, const uint8_t key[32],
                       const struct dbr_peer_id *node,
                       const struct dbr_peer_id *operator_id);
/* Removes the node from the table, and the admin key that came with it, unless that key
 * is `caller`: a caller does not lock itself out. ECONFLICT: the node is not in the
 * table, or it is the last one. It is refused if no admin key would be left. */
void dbr_commands_remove(struct dbr_commands *commands, const struct dbr_peer_id *node,
                         const struct dbr_peer_id *caller);
/* Stores the current addresses of `node`, its URL ("": it has none) and its marks. */
void dbr_commands_announce(struct dbr_commands *commands, const struct dbr_peer_id *node,
                           const struct dbr_multiaddr *addrs, size_t n_addrs,
                           const char *http_url, struct dbr_member_marks marks);
/* Raises the cluster's feature level to `feature_level`. It never goes down. */
void dbr_commands_feature_level(struct dbr_commands *commands, uint32_t feature_level);
/* ECONFLICT: the namespace exists. */
void dbr_commands_ns_create(struct dbr_commands *commands, const char *name);
/* ?1: a tenant, which sees only the namespaces of its roles; NULL: all. */
extern const char dbr_commands_ns_list[];

/* [a-z0-9][a-z0-9_-]{0,62} */
bool dbr_namespace_is_valid(const char *name);

#endif
