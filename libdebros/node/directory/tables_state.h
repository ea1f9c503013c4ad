/* The tables of group 0 (cluster/tables.h) on their way to the members without a replica
 * of it. Only a cluster with groups does this. */
#ifndef DBR_DIRECTORY_TABLES_STATE_H
#define DBR_DIRECTORY_TABLES_STATE_H

#include "base/clock.h"
#include "cluster/tables.h"
#include "multi/peer_id.h"

struct dbr_tables_state {
    struct dbr_tables own;
    /* The last change: `steps` make `own` from the tables with the digest `before`. */
    struct dbr_buf steps;
    uint8_t before[DBR_SHA256_SIZE];

    struct {                               /* see tables_source.h */
        struct dbr_tables_reader *readers; /* by stream */
        struct dbr_buf rows;               /* that are being read */
        uint64_t rows_index;
        size_t n_read;         /* tables in `rows` */
        uint64_t access_index; /* of the access table, when the last read began */
        bool is_reading;
        bool is_read;      /* `own` is from this replica, as of `access_index` */
        dbr_time read_at;  /* not before */
        dbr_time whole_at; /* the next whole copy, not before */
        dbr_time send_at;
    } source;

    struct {             /* see tables_follower.h */
        uint64_t stream; /* 0: none */
        struct dbr_peer_id peer;
        struct dbr_peer_id refuser; /* has ended the last stream without an answer */
        bool has_answered;
        dbr_time answer_by; /* NEVER: no question is open */
        dbr_time open_at;   /* the next stream to `refuser`, not before */
        dbr_time others_at; /* and to a member that does not lead */
        dbr_time take_at;   /* what the disk had, if nothing else has come */
        dbr_time save_at;
        bool is_on_disk;
        bool may_be_old; /* no leader has answered since the start */
        uint64_t taken_index;
        uint8_t taken[DBR_TABLES][DBR_SHA256_SIZE];
    } follower;
};

#endif
