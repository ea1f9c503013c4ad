/* The members and listed clients of the cluster, read from its tables. */
#ifndef DBR_CLUSTER_MEMBERS_MEMBERS_H
#define DBR_CLUSTER_MEMBERS_MEMBERS_H

#include "base/buf.h"
#include "cluster/members/name_text.h"
#include "multi/multiaddr.h"
#include "multi/peer_id.h"

#define DBR_MEMBER_ADDRS   8
#define DBR_VOTERS_DEFAULT 3
#define DBR_VOTERS_MAX     7

/* How a member reaches the others, from good to bad. */
enum dbr_reach {
    DBR_REACH_DIRECT,
    DBR_REACH_PARTLY, /* it needs a relay for some, but a member has dialed it */
    DBR_REACH_HIDDEN  /* it needs a relay, and no member dials it */
};

/* What a member says of itself. A mark that is not the default is a line beside its
 * addresses, which versions before 0.8 skip. */
struct dbr_member_marks {
    uint32_t voters; /* its setting */
    enum dbr_reach reach;
    /* Only in a cluster with groups: see directory/own_disk.h. */
    bool lacks_room;
    bool has_slow_disk;
    /* Of all its groups above 0: see directory/loads.h. 0: it has no low limit. */
    uint32_t max_namespaces;
    /* See names.h. "": it has none. */
    char name[DBR_MEMBER_NAME_SIZE];
    char zone[DBR_MEMBER_NAME_SIZE];
};

struct dbr_member {
    struct dbr_peer_id peer;
    bool is_client; /* an entry for a client's key, not for a node */
    struct dbr_multiaddr *addrs; /* on the heap: most members have one address, clients
                                    have none */
    size_t n_addrs;              /* at most DBR_MEMBER_ADDRS */
    char *http_url;              /* on the heap; NULL: none. See http_url.h */
    struct dbr_member_marks marks;
};

struct dbr_members {
    struct dbr_member *items; /* on the heap: the members by age, then the clients */
    size_t n;
    /* The setting of the cluster, or "". Only dbr_members_query reads it. */
    char leader_zone[DBR_MEMBER_NAME_SIZE];
};

/* The query whose rows dbr_members_take() reads. */
extern const char dbr_members_query[];
/* The members, followed by the other rows of the access table. */
extern const char dbr_members_access_query[];
/* A query that returns one row when the peer with the id ?1 (text) is listed. */
extern const char dbr_members_find_query[];

/* Replaces the content by the rows. Returns 0, EPROTO when a row is malformed, or ENOMEM;
 * on an error the old content stays. */
int dbr_members_take(struct dbr_members *members, const debros_result *rows);
void dbr_members_finish(struct dbr_members *members);
const struct dbr_member *dbr_members_find(const struct dbr_members *members,
                                          const struct dbr_peer_id *peer);
/* Whether `member` is a node that has told another setting than `voters`. */
bool dbr_member_wants_other_voters(const struct dbr_member *member, uint32_t voters);
/* Adds the lines for the table. */
void dbr_member_marks_write(struct dbr_buf *out, struct dbr_member_marks marks);
/* The mark among the lines of a row. */
enum dbr_reach dbr_member_reach_read(debros_bytes lines);

#endif
