/* What the files of this folder share: transfer.c (life cycle), events.c, sender.c,
 * receiver.c. */
#ifndef DBR_TRANSFER_INTERNAL_H
#define DBR_TRANSFER_INTERNAL_H

#include "base/ring.h"
#include "transfer/transfer.h"
#include "transfer/want.h"
#include "transfer/window.h"

#define DBR_TRANSFER_MODULE       "snapshot"
#define DBR_TRANSFER_COPIES_MAX   4u
#define DBR_TRANSFER_WHOLE_MAX    2u /* of them, if they are whole files */
#define DBR_TRANSFER_STREAMS_MAX  64u
#define DBR_TRANSFER_EVENTS_MAX   65536u
#define DBR_TRANSFER_FETCHES_MAX  8192u
#define DBR_TRANSFER_ASKED_MAX    256u    /* fetches of a receiver without an answer, */
#define DBR_TRANSFER_ASKED_FIRST  16u     /* until the sender says `takes_more` */
#define DBR_TRANSFER_CREDIT_LEAST 1048576 /* bytes that may be sent after a pause, at
                                             least */
#define DBR_TRANSFER_DAMAGES_MAX  2u      /* of one snapshot; after that the receiver
                                             gives it up */

enum dbr_copy_state {
    DBR_COPY_NONE,
    DBR_COPY_FREEZING,
    DBR_COPY_COPYING,
    DBR_COPY_READY
};

/* One frozen state of the databases. */
struct dbr_copy {
    enum dbr_copy_state state;
    uint64_t number;
    uint64_t asked; /* log index for which it was made */
    uint64_t index;
    uint64_t total;
    uint8_t id[DBR_SNAPSHOT_ID_SIZE];
    bool by_ranges;
    bool is_spent; /* it lacks pages, so it is not offered again */
    bool is_damaged;
    struct dbr_buf descriptor;
    dbr_time used; /* when it was last used */
    dbr_time fetch_due; /* it ends then; 0: no want has come after the last fetch */
};

/* A receiver. */
struct dbr_outgoing {
    uint64_t stream; /* 0: this place is free */
    struct dbr_peer_id peer;
    uint32_t waiting; /* fetches that wait for an answer */
    bool is_lost;     /* the event LOST has been reported */
    uint64_t copy;    /* the copy that it last fetched from */
    uint64_t sent;    /* bytes of the copy that were sent */
    uint64_t total;   /* of the copy, or of its plan; 0: it has no plan yet */
    uint64_t receiver; /* names the peer in jobs */
    bool has_wanted;
    struct dbr_buf named; /* its want, if that names the pages; then it has no copy */
};

struct dbr_fetch {
    uint64_t stream;
    uint64_t copy;
    uint64_t offset;
    uint32_t length;
};

struct dbr_sender {
    unsigned doublings; /* of the time from a want to a fetch */
    struct dbr_copy copies[DBR_TRANSFER_COPIES_MAX];
    uint64_t next_number;
    bool asked;
    uint64_t asked_index;
    struct dbr_outgoing streams[DBR_TRANSFER_STREAMS_MAX];
    struct dbr_ring fetches;
    uint32_t reading;
    int64_t credit; /* bytes that may be sent */
    dbr_time refilled;
    uint64_t rate;   /* its part of the limit, at the last refill */
    bool is_counted; /* in config.n_senders */
};

enum dbr_receiver_state {
    DBR_RECEIVER_IDLE,
    DBR_RECEIVER_WAITING, /* for disk jobs that still run; then STAGE follows */
    DBR_RECEIVER_PREPARING,
    DBR_RECEIVER_STAGING,
    DBR_RECEIVER_FETCHING,
    DBR_RECEIVER_VERIFYING
};

/* A fetch of named pages has only the state FETCHING. */
struct dbr_named_fetch {
    char ns[DBR_SQL_MAX_NAME + 1]; /* "": there is none */
    uint32_t n_repaired;
    int status; /* it has failed, and waits for its jobs */
};

struct dbr_receiver {
    enum dbr_receiver_state state;
    struct dbr_named_fetch named;
    struct dbr_peer_id peer;
    struct dbr_descriptor descriptor;
    struct dbr_buf bytes; /* the descriptor, encoded */
    uint64_t stream;      /* 0: no stream is open */
    bool opening;
    struct dbr_peer_id opening_peer;
    bool sweep;        /* the files received so far are to be deleted */
    struct dbr_buf want; /* by ranges */
    bool is_prepared;    /* the databases may have stages for it */
    bool has_total;      /* `total` is known, */
    bool has_room;       /* and fits the disk */
    bool may_fetch;      /* the sender knows the want of this stream */
    uint64_t total;      /* bytes to fetch */
    uint64_t written;  /* bytes that are on the disk */
    uint64_t received; /* bytes that were given to the disk worker */
    uint64_t fetched;  /* of all attempts */
    uint64_t asked;
    uint32_t n_asked; /* fetches on the stream without an answer */
    bool may_grow;    /* the sender has said `takes_more` */
    struct dbr_transfer_window window;
    uint32_t jobs; /* disk jobs that still run */
    uint32_t damages;
    dbr_time open_at;
    dbr_time stage_at;
    dbr_time heard;  /* when the last chunk arrived, or when the fetch began */
    dbr_time talked; /* the same, or when the stream was opened */
    dbr_time begun;
    dbr_time told; /* when progress was last logged */
    uint64_t missing; /* bytes of the disk, as the last job has said */
    uint64_t free;    /* the same */
    dbr_time warn_at; /* when the log may say again that the snapshot waits */
};

struct dbr_transfer_item {
    struct dbr_transfer_event event;
    struct dbr_buf data;
};

struct dbr_transfer {
    struct dbr_transfer_config config;
    dbr_time now;
    struct dbr_ring events; /* struct dbr_transfer_item */
    struct dbr_buf shown;   /* the bytes that the last event's `data` points to */
    struct dbr_sender sender;
    struct dbr_receiver receiver;
};

/* events.c. Queues the event and takes over `data`, which may be NULL. When memory is
 * short, the event is lost; timeouts repair that. */
void dbr_transfer_push(struct dbr_transfer *t, const struct dbr_transfer_event *event,
                       struct dbr_buf *data);
void dbr_transfer_push_job(struct dbr_transfer *t, struct dbr_bulk_job *job);
void dbr_transfer_push_message(struct dbr_transfer *t, uint64_t stream,
                               const struct dbr_transfer_message *message);
/* "1.0 GiB" */
const char *dbr_transfer_size_text(char out[32], uint64_t bytes);

/* sender.c */
int dbr_sender_recv(struct dbr_transfer *t, uint64_t stream,
                    const struct dbr_peer_id *peer,
                    const struct dbr_transfer_message *message);
void dbr_sender_job_done(struct dbr_transfer *t, struct dbr_bulk_job *job);
void dbr_sender_stream_closed(struct dbr_transfer *t, uint64_t stream);
dbr_time dbr_sender_deadline(const struct dbr_transfer *t);
void dbr_sender_expire(struct dbr_transfer *t);
void dbr_sender_finish(struct dbr_transfer *t);

/* receiver.c */
int dbr_receiver_recv(struct dbr_transfer *t, const struct dbr_transfer_message *message);
void dbr_receiver_job_done(struct dbr_transfer *t, struct dbr_bulk_job *job);
void dbr_receiver_stream_closed(struct dbr_transfer *t);
dbr_time dbr_receiver_deadline(const struct dbr_transfer *t);
void dbr_receiver_expire(struct dbr_transfer *t);
void dbr_receiver_finish(struct dbr_transfer *t);

#endif
