/* The queries on _system that tell who may do what. Each returns rows with a key and a
 * value, in the form of the table `cluster` (access/access.h), and these:
 *   token:NAMESPACE:ID  "ROLES EXPIRES USES BY"; a join token has no namespace or roles
 *   dropped:NAMESPACE:  the Unix time of the drop
 *   group:ID            "STATE NAMESPACES WAITS"; the rows of its replicas follow it
 *   replica:NUMBER      "STATE ROLE PEER SHOULD_LEAD", with the role as a number
 *   placement::groups   1 if the setting is auto
 * runtime/calls/ns_info.c reads them. ?1 is a namespace, and ?2 a peer. */
#ifndef DBR_CLUSTER_LISTINGS_H
#define DBR_CLUSTER_LISTINGS_H

#include "command/types.h"

/* The grants that count for the peer in the namespace. */
extern const char dbr_listing_rights[];
/* All grants of the peer. */
extern const char dbr_listing_whoami[];
/* Settings and grants; only an admin sees those of others. ?3 to ?5 come back as the
 * settings size, tables and keys. No rows: there is no such namespace. */
extern const char dbr_listing_show[];
/* Two numbers, of which one changes when the name ?1 may get other data: the log index of
 * its creation, and the sum of its groups. No row: there is no such namespace. */
extern const char dbr_listing_origin[];
/* All grants, or if the peer is not NULL, those that it has or has given. */
extern const char dbr_listing_grants[];
/* The dropped namespaces; if the peer is not NULL, those in which it has a role. */
extern const char dbr_listing_dropped[];
/* These three have no ?2, and only the last one has ?1. */
extern const char dbr_listing_invites[];
/* No rows: no code was ever made, and dbr_listing_codes would fail. */
extern const char dbr_listing_has_codes[];
extern const char dbr_listing_codes[];

/* The group of the namespace as its setting `group`; no row: 0. It has no ?2. */
extern const char dbr_listing_group[];
/* Two numbers: all namespaces, and whether there is a directory. No parameters. */
extern const char dbr_listing_has_groups[];

/* Whether a reply has the form that these queries give. */
static inline bool dbr_listing_has_rows(const struct dbr_sql_reply *reply)
{
    return reply->n_results == 1 && reply->results->n_columns == 2;
}

#endif
