/* The check `zones`: the groups that the loss of one zone would stop. */
#ifndef DBR_HEALTH_ZONE_HEALTH_H
#define DBR_HEALTH_ZONE_HEALTH_H

struct dbr_checks;

/* Adds nothing in a cluster without zones. */
void dbr_health_check_zones(struct dbr_checks *v);

#endif
