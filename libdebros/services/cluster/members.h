/* The members and listed clients of the cluster, read from its tables. */
#ifndef DBR_CLUSTER_MEMBERS_H
#define DBR_CLUSTER_MEMBERS_H

#include "multi/multiaddr.h"
#include "multi/peer_id.h"

#define DBR_MEMBER_ADDRS 8

struct dbr_member {
    struct dbr_peer_id peer;
    bool is_client; /* an entry for a client's key, not for a node */
    struct dbr_multiaddr *addrs; /* on the heap: most members have one address, clients
                                    have none */
    size_t n_addrs;              /* at most DBR_MEMBER_ADDRS */
    char *http_url;              /* on the heap; NULL: none. See http_url.h */
};

struct dbr_members {
    struct dbr_member *items; /* on the heap: the members by age, then the clients */
    size_t n;
};

/* The query whose rows dbr_members_take() reads. */
extern const char dbr_members_query[];
/* The rows of dbr_members_query, followed by the other rows of the access table. */
extern const char dbr_members_access_query[];
/* A query that returns one row when the peer with the id ?1 (text) is listed. */
extern const char dbr_members_find_query[];

/* Replaces the content by the rows. Returns 0, EPROTO when a row is malformed, or ENOMEM;
 * on an error the old content stays. */
int dbr_members_take(struct dbr_members *members, const debros_result *rows);
void dbr_members_finish(struct dbr_members *members);
const struct dbr_member *dbr_members_find(const struct dbr_members *members,
                                          const struct dbr_peer_id *peer);

#endif
