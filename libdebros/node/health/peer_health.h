/* The health checks about the other members, and about the voters of group 0. */
#ifndef DBR_HEALTH_PEER_HEALTH_H
#define DBR_HEALTH_PEER_HEALTH_H

#include "health/checks.h"

void dbr_health_check_quorum(struct dbr_checks *v);
void dbr_health_check_leader(struct dbr_checks *v);
void dbr_health_check_peers(struct dbr_checks *v);
void dbr_health_check_relays(struct dbr_checks *v);
void dbr_health_check_voters(struct dbr_checks *v);
void dbr_health_check_sqlite(struct dbr_checks *v);
void dbr_health_check_bootstrap(struct dbr_checks *v);

#endif
