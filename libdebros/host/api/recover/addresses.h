/* Whom the recovery of a cluster must ask. The table of members in a folder is not
 * enough: after a crash it is behind the log, and it lacks removed members that vote. */
#ifndef DBR_API_RECOVER_ADDRESSES_H
#define DBR_API_RECOVER_ADDRESSES_H

#include "consensus/log_op.h"
#include "runtime/cluster_file.h"

struct dbr_address_sources {
    struct dbr_peer_id self;
    const char *folder;
    const struct dbr_log_state *log;
    const struct dbr_cluster_file *file;
    debros_bytes removed; /* the addresses of removed members, the latest first */
    const struct dbr_buf *relayed; /* those of members that need a relay */
};

/* Adds lines to those of the table, also with ECONFLICT: a voter cannot be asked. */
int dbr_recover_addresses_complete(struct dbr_buf *lines,
                                   const struct dbr_address_sources *from,
                                   debros_detail *detail);
/* Committed or not. */
debros_bytes dbr_recover_last_configuration(const struct dbr_log_state *log);

#endif
