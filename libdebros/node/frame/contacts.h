/* The members that a client or a joiner knows: their addresses, the state of each
 * connection, and the last errors. This is only a table; client/ uses it. */
#ifndef DBR_FRAME_CONTACTS_H
#define DBR_FRAME_CONTACTS_H

#include "base/clock.h"
#include "base/rng.h"
#include "cluster/members/members.h"
#include "cluster/message.h"

#define DBR_CONTACTS_MAX  192 /* those that a member lists, and leaders of groups */
#define DBR_CONTACTS_TEXT 400 /* bytes for the errors of one round of dials */
#define DBR_CONTACT_HINTS 3   /* unconfirmed addresses of one member */
#define DBR_CONTACT_HINT_MS 1000 /* how long a hint waits at most for a pause or an
                                    attempt to end */
#define DBR_CONTACT_SLOW_MS 1000 /* a dial that takes so long may never be answered */

enum dbr_contact_state {
    DBR_CONTACT_IDLE, /* not connected, can be dialed from `until` on */
    DBR_CONTACT_DIALING,
    DBR_CONTACT_GREETING, /* connected, must answer hello by `until` */
    DBR_CONTACT_READY     /* can serve requests */
};

/* A member as the leader of groups above 0: see leaders.h. */
struct dbr_contact_lead {
    bool is_named;  /* by a group: it is not deleted */
    bool has_place; /* among the connections with leaders */
    bool is_dialed; /* and it has not answered yet */
    dbr_time used_at;
    dbr_time dial_at; /* not before */
    uint32_t pause_ms;
};

struct dbr_contact {
    struct dbr_peer_id peer;
    struct dbr_multiaddr addrs[DBR_MEMBER_ADDRS]; /* with /p2p */
    size_t n_addrs;
    struct dbr_multiaddr hints[DBR_CONTACT_HINTS]; /* with /p2p, the newest first; they
                                                      are dialed after the others */
    size_t n_hints;
    size_t next_addr; /* in this round of dials */
    bool given;       /* from the configuration: never deleted */
    bool votes;
    bool redirects;   /* on this connection, it has not passed a request on */
    bool no_database; /* it has reported its services, without the database */
    enum dbr_contact_state state;
    uint64_t stream; /* the stream to this member; 0: none */
    dbr_time until;
    dbr_time dialed_at;
    dbr_time suspect_until; /* it did not answer in time: other members are better */
    uint32_t delay_ms;      /* the last pause, without jitter */
    int status;             /* the last error; 0: none since it was ready */
    int reason;             /* its reason: DEBROS_REASON_*, or 0 */
    struct dbr_contact_lead lead;
    char why[DBR_CONTACTS_TEXT];
};

struct dbr_contacts {
    struct dbr_contact *items; /* heap */
    size_t n;
};

void dbr_contacts_finish(struct dbr_contacts *contacts);
/* Finds or adds the peer of `addr`, which ends in /p2p, and adds the address. NULL: the
 * table is full, or out of memory. Moves the items. */
struct dbr_contact *dbr_contacts_add(struct dbr_contacts *contacts,
                                     const struct dbr_multiaddr *addr);
/* An unconfirmed address of `peer`, with or without /p2p. If the peer is known, it is
 * dialed there soon. The address replaces only older hints. */
void dbr_contacts_hint(struct dbr_contacts *contacts, const struct dbr_peer_id *peer,
                       const struct dbr_multiaddr *addr, dbr_time now);
/* The list of a member. Contacts that are not in this list, not from the configuration
 * and not in use are deleted. */
void dbr_contacts_learn(struct dbr_contacts *contacts,
                        const struct dbr_listed_member *listed, size_t n);
struct dbr_contact *dbr_contacts_find(const struct dbr_contacts *contacts,
                                      const struct dbr_peer_id *peer);
struct dbr_contact *dbr_contacts_of_stream(const struct dbr_contacts *contacts,
                                           uint64_t stream);
/* Contacts that are not idle. */
size_t dbr_contacts_active(const struct dbr_contacts *contacts);
/* Contacts in this state. */
size_t dbr_contacts_count(const struct dbr_contacts *contacts,
                          enum dbr_contact_state state);
/* From when on fewer than `pool` contacts are in use; NEVER: not as they are. While no
 * member serves the client, slow dials do not count: a router drops them silently. */
dbr_time dbr_contacts_room_at(const struct dbr_contacts *contacts, size_t pool);
/* The contact to dial next: the leader, then voters, then the others in their order;
 * contacts with the database service first. NULL: none can be dialed now. */
struct dbr_contact *dbr_contacts_next(const struct dbr_contacts *contacts,
                                      const struct dbr_peer_id *leader, dbr_time now);
/* When the next idle contact can be dialed; NEVER: none is idle. */
dbr_time dbr_contacts_deadline(const struct dbr_contacts *contacts);
/* The contact for requests: the leader, else `current`, else a voter, else any ready
 * contact. Suspects come later, then those that redirect, and contacts without the
 * database last. NULL: none is ready. */
struct dbr_contact *dbr_contacts_best(const struct dbr_contacts *contacts,
                                      const struct dbr_peer_id *leader,
                                      const struct dbr_peer_id *current, dbr_time now);
/* dbr_contacts_best() never takes a ready contact with a lower rank than another, also if
 * that one is a suspect. */
int dbr_contact_rank(const struct dbr_contact *contact);
/* The near member (sql/route/near.h): the first contact from the configuration that is
 * ready and can have a database. NULL: none. */
struct dbr_contact *dbr_contacts_near(const struct dbr_contacts *contacts);
/* If all contacts from the configuration are idle: the one that can be dialed first. Else
 * NULL. */
struct dbr_contact *dbr_contacts_lost_near(const struct dbr_contacts *contacts);

/* It is being dialed at an address that has not answered for a long time, and there are
 * hints: dial these instead. Near peers answer sooner. */
bool dbr_contact_should_leave(const struct dbr_contact *contact, dbr_time now);
/* The next address to dial. The contact has at least one. */
const struct dbr_multiaddr *dbr_contact_addr(const struct dbr_contact *contact);
/* That one, and then the others. Returns their number. */
size_t dbr_contact_addrs(struct dbr_multiaddr out[DBR_MEMBER_ADDRS],
                         const struct dbr_contact *contact);
/* An attempt has failed: stores the error. The next address is tried at once. After the
 * last address there is a pause, twice as long each time, up to `max_ms`, less a random
 * part. */
void dbr_contact_failed(struct dbr_contact *contact, int status, const char *why,
                        uint32_t max_ms, struct dbr_rng *rng, dbr_time now);
/* It can serve requests: deletes the errors. */
void dbr_contact_ready(struct dbr_contact *contact);
/* Those that have refused the key of this client count as not tried. */
void dbr_contacts_forget_refusals(struct dbr_contacts *contacts, dbr_time now);
/* All contacts have failed, with errors that another attempt cannot change; or one has
 * refused the key of this client, and the others cannot be reached. Returns the status;
 * 0: it makes sense to continue. */
int dbr_contacts_hopeless(const struct dbr_contacts *contacts);
/* A member that does not know the key of this client; NULL: none. If there is one, the
 * errors of other contacts do not matter, and the two functions below report only this
 * one. */
const struct dbr_contact *dbr_contacts_refusal(const struct dbr_contacts *contacts);
/* The reason, if all contacts have failed with the same one; else 0. */
int dbr_contacts_reason(const struct dbr_contacts *contacts);
/* The errors of all contacts: "/ip4/...: connection refused; /ip4/...: no answer". */
void dbr_contacts_explain(const struct dbr_contacts *contacts, char *out, size_t size);

#endif
