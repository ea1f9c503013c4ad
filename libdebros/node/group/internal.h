/* The state of a group, for the files of this folder. */
#ifndef DBR_GROUP_INTERNAL_H
#define DBR_GROUP_INTERNAL_H

#include <stdbool.h>
#include <stdint.h>

#include "group/applier.h"
#include "group/disk.h"
#include "group/export.h"
#include "group/group.h"
#include "group/lead.h"
#include "group/news.h"
#include "group/raft_link.h"
#include "group/repair.h"
#include "group/resync.h"
#include "group/scrub.h"
#include "group/sql_part.h"
#include "group/status.h"
#include "group/versions/feature_level.h"
#include "group/voters.h"

/* The group's own SQL requests. At most one of each kind waits. */
#define DBR_TOKEN_FEATURE_LEVEL DBR_GROUP_OWN_TOKENS
#define DBR_TOKEN_RESYNC        (DBR_GROUP_OWN_TOKENS + 1)
#define DBR_GROUP_TIMEOUT_MS    10000U

/* The machines, in the order in which dbr_group_poll() empties them. */
enum dbr_group_stage {
    DBR_STAGE_CONSENSUS,
    DBR_STAGE_SQL,
    DBR_STAGE_STAGING,
    DBR_STAGE_TRANSFER,
    DBR_STAGES
};

struct dbr_group {
    struct dbr_group_config config;
    uint64_t server; /* the id of this node in the group */

    struct dbr_sql *sql;
    struct dbr_consensus *consensus; /* NULL on a client */
    struct dbr_transfer *transfer;   /* NULL on a client */
    struct dbr_staging *staging;     /* NULL on a client */
    struct dbr_archive *archive;     /* NULL until an archiver asks */
    struct dbr_buf left;             /* archive/left.c */

    struct dbr_group_route route;
    struct dbr_raft_links raft;
    struct dbr_applier applier;
    struct dbr_disk_part disk;
    struct dbr_repair repair;
    struct dbr_resync resync;
    struct dbr_export export;
    struct dbr_scrub scrub;
    struct dbr_feature_level feature_level;
    struct dbr_voters voters;
    struct dbr_lead lead;
    struct dbr_group_stats stats;

    bool had_rows;                   /* at the start */
    bool has_accepted_commit_record; /* the log may have, since the start */
    bool is_replaced;
    bool is_stopping;
    bool has_failed; /* the group or the node */
    bool has_ended;  /* see dbr_group_end() */
    int short_of;    /* the resource that writes wait for; 0: none */

    enum dbr_group_stage stage;
    struct dbr_sql_event sql_event; /* the last one */
    struct dbr_group_news news;
};

#endif
