/* What a member knows of the directory (cluster/directory.h), and what it does about it.
 * A member of a cluster without groups does nothing here. */
#ifndef DBR_DIRECTORY_STATE_H
#define DBR_DIRECTORY_STATE_H

#include "base/clock.h"
#include "cluster/directory.h"
#include "directory/own_disk.h"
#include "directory/placer.h"
#include "directory/reports.h"

struct dbr_directory_state {
    struct dbr_directory table;
    struct dbr_reports reports;
    uint64_t index;        /* of group 0, which `table` has */
    uint64_t access_index; /* of the access table, when the last read began */
    dbr_time read_at;      /* when the last read began; 0: none has */
    bool is_reading;
    bool is_doubted;   /* a forwarder has found no replica */
    bool is_reporting; /* about a replica of this member */
    dbr_time look_at;
    struct dbr_placer placer;
    struct dbr_own_disk disk;

    struct dbr_tables_state *tables;
    struct dbr_recovery *recovery; /* see recovery/recovery_part.h; can be NULL */
    /* see recovery/recovery_requests.h; can be NULL */
    struct dbr_recovery_requests *recovery_requests;
    struct dbr_copier *copiers;                  /* by replica: see copies.h */
    struct dbr_forwarder *forwarders;            /* by group: see forwarders.h */
    struct dbr_forwarder_tasks *forwarder_tasks; /* on the heap, with the first one */
    struct dbr_move_list *moves; /* see move_list.h; NULL: it has seen none */
};

#endif
