/* The messages between two servers, as raft_message.proto describes them. A decoded one
 * holds nothing that libraft would trip over: what decode lets through is within its
 * ranges, and ordered. */
#ifndef DBR_CONSENSUS_MESSAGES_MESSAGE_H
#define DBR_CONSENSUS_MESSAGES_MESSAGE_H

#include "base/buf.h"
#include "base/bytes.h"
#include "consensus/configuration.h"
#include "consensus/log_op.h"

#define DBR_MESSAGE_ENTRIES_MAX 4096                /* entries of one message */
#define DBR_MESSAGE_HEADER_MAX  (256 * 1024)        /* bytes of one header */
#define DBR_MESSAGE_NUMBER_MAX  ((uint64_t)1 << 62) /* of a term or an index */
#define DBR_ENTRY_SIZE_MAX      (4 * 1024 * 1024)   /* bytes of one entry */

enum dbr_message_type {
    DBR_MESSAGE_APPEND = 1,
    DBR_MESSAGE_APPEND_RESULT,
    DBR_MESSAGE_VOTE,
    DBR_MESSAGE_VOTE_RESULT,
    DBR_MESSAGE_INSTALL,
    DBR_MESSAGE_TIMEOUT,
    DBR_MESSAGE_READ_PROBE, /* ours beside Raft's, see reads.h */
    DBR_MESSAGE_READ_ACK
};

struct dbr_message {
    enum dbr_message_type type;
    uint64_t server;     /* that it comes from, or goes to */
    const char *address; /* of that server */
    uint64_t term;
    union {
        struct dbr_message_append {
            uint64_t prev_index;
            uint64_t prev_term;
            uint64_t commit;
            const struct dbr_log_entry *entries;
            size_t n_entries;
            uint32_t prev_sum; /* see dbr_entries_sum(); 0: not known */
            uint32_t lagging;  /* voters; see lag.h */
            bool lacks_logs;   /* see dbr_consensus_lacks_logs() */
            bool is_unsure;    /* see pulse.h */
            uint32_t faults;   /* see faults.h */
            uint64_t keep_from; /* see retention.h */
            uint64_t match_index; /* see lost_log.h; 0: none */
            uint64_t match_term;  /* 0: not known */
            uint32_t prev_term_id; /* see terms.h; 0: not known */
        } append;
        struct dbr_message_result {
            uint64_t rejected; /* index, 0: accepted */
            uint64_t last_index;
            uint64_t differs; /* see divergence.h; 0: not, as far as is known */
            bool is_busy;     /* see backlog.h */
            struct dbr_disk_room room;
            uint64_t needs_snapshot; /* see stop.h: of this index or a later one */
            uint64_t refetches;      /* see refetch.h: the same */
            uint32_t faults;         /* see faults.h */
            bool takes_pulses;       /* see pulse.h */
            uint64_t lost;           /* see lost_log.h: an index; 0: none */
        } append_result;
        struct {
            uint64_t last_index;
            uint64_t last_term;
            bool disrupt_leader;
            bool pre_vote;
        } vote;
        struct {
            bool granted;
            bool pre_vote;
        } vote_result;
        struct dbr_message_install {
            uint64_t last_index;
            uint64_t last_term;
            uint64_t configuration_index;
            struct dbr_configuration configuration;
            debros_bytes descriptor;
            debros_bytes terms; /* see terms.h */
        } install;
        struct {
            uint64_t last_index;
            uint64_t last_term;
        } timeout;
        struct {
            uint64_t round;
            uint32_t lease_ms; /* see read_lease.h; 0: none */
            uint64_t asked_at;
        } read;
    };
    bool predates_lease; /* its sender does: see read_lease.h */
};

struct dbr_message_limits {
    size_t max_entries;    /* bytes of all entries of one message */
    size_t max_descriptor; /* bytes that describe a snapshot */
};

/* Appends `message` to `out`. Returns 0 or ENOMEM. */
int dbr_message_encode(struct dbr_buf *out, const struct dbr_message *message,
                       const char *own_address);

/* Returns 0, EPROTO or ENOMEM. On 0, `server` is `from`, `address` points to `address`
 * ("" when the message names none), the data of entries and the descriptor point into
 * `bytes`, and the rest belongs to dbr_message_finish(). */
int dbr_message_decode(struct dbr_message *message, char address[DBR_SERVER_ADDRESS_MAX],
                       uint64_t from, debros_bytes bytes,
                       const struct dbr_message_limits *limits);
void dbr_message_finish(struct dbr_message *message);

#endif
