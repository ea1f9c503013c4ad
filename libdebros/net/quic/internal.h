/* What the files of a QUIC session share. ngtcp2 does packets, losses and congestion.
 *
 * Debian's ngtcp2 aborts on a failed assertion, and a peer can reach several of them.
 * screen.c lists them, and says where each is guarded. */
#ifndef DBR_QUIC_INTERNAL_H
#define DBR_QUIC_INTERNAL_H

#include "base/buf.h"
#include "base/hash.h"
#include "base/list.h"
#include "conn/negotiator.h"
#include "quic/queue.h"
#include "quic/transport.h"

#define DBR_QUIC_ID_SIZE       16
#define DBR_QUIC_DATAGRAM_MIN  1200u       /* every path carries this size */
#define DBR_QUIC_WINDOW_MIN    262144u     /* of a stream */
#define DBR_QUIC_WINDOW        (4u << 20)  /* of a connection, before it grows */
#define DBR_QUIC_WINDOW_BUDGET (16u << 20) /* growth of all windows of a connection */
#define DBR_QUIC_UNACKED_MAX   (16u << 20) /* sent bytes that a connection keeps */
#define DBR_QUIC_FORGOTTEN_MAX 4096u /* streams whose end the peer has not confirmed */
/* Of a stream. ngtcp2 0.12 ends a connection if its input has 1,000 gaps, and random
 * losses leave fewer in this size. */
#define DBR_QUIC_WINDOW_MAX    (4u << 20)
#define DBR_QUIC_IDLE_MS       30000u
#define DBR_QUIC_KEEP_ALIVE_MS 10000u
#define DBR_QUIC_GOAWAY_MS     1000u

/* It lives until both the owner and ngtcp2 are done with it. */
struct dbr_quic_stream {
    uint32_t id;     /* for the owner */
    int64_t wire_id; /* -1: the peer does not allow another stream yet */
    void *user;
    bool is_ours;
    bool is_on_wire;   /* ngtcp2 has it */
    bool is_known;     /* the peer has shown that it knows the stream */
    bool is_forgotten; /* the owner is done with it */
    bool is_reset;
    bool is_urgent;

    /* Receiving. */
    bool is_new; /* INCOMING is due */
    bool has_fin;
    bool has_told_fin;
    struct dbr_buf in; /* not polled yet */
    size_t held;       /* polled, and not consumed yet */
    uint32_t window;
    size_t consumed; /* since `tuned_at` */
    dbr_time tuned_at;

    /* Sending. */
    bool wants_fin;
    bool has_sent_fin;
    bool is_stopped;  /* the peer reads no more: STOP_SENDING */
    bool has_dropped; /* data of the owner was not sent for that reason */
    bool is_writable; /* WRITABLE is due */
    struct dbr_quic_queue queue;
    size_t extra;  /* unsent bytes of the negotiation, which do not count */
    size_t wanted; /* WRITABLE is due when this number of bytes fits; 0: not needed */

    dbr_time linger_until;
    struct dbr_list in_all;
    struct dbr_list in_eventful;
    struct dbr_list in_ready; /* or in `waiting` */
    struct dbr_list in_lingering;
    UT_hash_handle hh;
};

/* The long packets of one type that have arrived. */
struct dbr_quic_seen {
    bool has_ack;
    uint8_t numbers[32]; /* a bit for the last byte of each number */
};

struct dbr_quic_session {
    struct dbr_session session;
    struct dbr_quic_handshake handshake;
    struct dbr_quic_transport *transport;
    struct dbr_rng *rng;
    struct dbr_stack_limits limits;
    uint64_t key;
    struct dbr_endpoint remote;
    struct sockaddr_in address; /* the only one that ngtcp2 sees */
    struct dbr_buf no_output;

    int err;
    char reason[DBR_QUIC_REASON_SIZE];
    uint64_t close_code;
    bool is_complete; /* TLS is done */
    bool is_early;    /* a dialer that has sent no Handshake packet since then */
    bool is_secured;
    bool is_leaving; /* after goaway() */
    bool is_closed;

    dbr_time now; /* the latest time that was passed in */
    dbr_time created_at;
    dbr_time expired_at;
    dbr_time received_at;
    dbr_time goaway_until; /* set by the first write() after goaway() */
    ngtcp2_tstamp ts;
    bool has_written; /* since the last received datagram */

    /* heap.c */
    ngtcp2_mem mem;
    size_t heap;

    /* screen.c */
    int64_t newest_packet;  /* the number of the newest short one */
    const void *newest_key; /* what it was decrypted with; NULL: none has arrived */
    bool newest_phase;
    uint8_t newest_dcid[DBR_QUIC_ID_SIZE];
    bool is_newest;      /* the current datagram has a new packet of the peer */
    uint64_t newest_id;  /* the sequence number of NEW_CONNECTION_ID */
    ngtcp2_cid spare_id; /* that id. ngtcp2 knows only the resets of ids that it uses */
    uint8_t spare_token[NGTCP2_STATELESS_RESET_TOKENLEN];
    struct dbr_quic_seen initials;
    struct dbr_quic_seen handshakes;

    /* streams.c */
    struct dbr_negotiator negotiator;
    struct dbr_quic_stream *streams; /* those that are not forgotten */
    struct dbr_list all;
    struct dbr_list eventful;  /* may have an event */
    struct dbr_list waiting;   /* for a wire_id */
    struct dbr_list ready;     /* have something to send */
    struct dbr_list lingering; /* ordered by time */
    struct dbr_buf polled;     /* the data of the last event */
    uint32_t last_id;
    uint32_t n_ours;
    uint32_t n_forgotten;
    uint32_t grown;      /* sum of the windows' growth */
    uint32_t grown_peak; /* the window of the connection has grown by this */
    size_t unsent;
    size_t unacked;
    size_t unacked_peak;

    /* send.c */
    int64_t allowance; /* bytes that pacing allows now */
    dbr_time paced_at;
    dbr_time progress_at; /* bytes were acknowledged, or none had to be */
    dbr_time small_until; /* large datagrams seem to get lost */
};

static inline struct dbr_quic_session *dbr_quic_session_of(void *user_data)
{
    return DBR_CONTAINER_OF(user_data, struct dbr_quic_session, handshake);
}

/* state.c */
/* Stores the first error and returns it. The peer gets `close_code`. */
__attribute__((format(printf, 4, 5))) int dbr_quic_fail(struct dbr_quic_session *q,
                                                        int err, uint64_t close_code,
                                                        const char *format, ...);
int dbr_quic_fail_memory(struct dbr_quic_session *q);
/* The same for a result of ngtcp2, which may be 0. */
int dbr_quic_check(struct dbr_quic_session *q, int result);
/* Sets q->now and q->ts. */
void dbr_quic_set_now(struct dbr_quic_session *q, dbr_time now);
/* The first millisecond in which `ts` has passed. */
dbr_time dbr_quic_time_of(const struct dbr_quic_session *q, ngtcp2_tstamp ts);

/* heap.c */
void dbr_quic_heap_init(struct dbr_quic_session *q);

/* ids.c */
struct dbr_quic_first {
    ngtcp2_pkt_hd header;
    ngtcp2_cid original_dcid; /* the dialer's choice, before any Retry */
};
void dbr_quic_id_make(ngtcp2_cid *id, const struct dbr_quic_transport *transport,
                      uint64_t key, struct dbr_rng *rng);
void dbr_quic_reset_token(uint8_t token[NGTCP2_STATELESS_RESET_TOKENLEN],
                          const struct dbr_quic_transport *transport, const uint8_t *id);
bool dbr_quic_is_reset(debros_bytes datagram,
                       const uint8_t token[NGTCP2_STATELESS_RESET_TOKENLEN]);
/* dbr_quic.inspect; `first` is valid for the kinds FIRST and BAD_TOKEN. */
struct dbr_quic_header dbr_quic_inspect(struct dbr_quic_first *first,
                                        const struct dbr_quic_transport *transport,
                                        debros_bytes datagram,
                                        const struct dbr_endpoint *from, dbr_time now);
size_t dbr_quic_answer(struct dbr_quic *quic, uint8_t out[DBR_QUIC_ANSWER_MAX],
                       enum dbr_quic_answer answer, debros_bytes datagram,
                       const struct dbr_endpoint *from, struct dbr_rng *rng,
                       dbr_time now);

/* screen.c */
/* Of a datagram that this side has written. */
bool dbr_quic_has_handshake_packet(debros_bytes datagram);
bool dbr_quic_screen_packet(struct dbr_quic_handshake *handshake,
                            const ngtcp2_crypto_aead_ctx *key, debros_bytes header,
                            uint8_t *frames, size_t len);

/* streams.c */
extern const struct dbr_muxer_ops dbr_quic_muxer_ops;
void dbr_quic_streams_init(struct dbr_quic_session *q);
void dbr_quic_streams_finish(struct dbr_quic_session *q);
void dbr_quic_streams_add_callbacks(ngtcp2_callbacks *callbacks);
dbr_time dbr_quic_streams_deadline(const struct dbr_quic_session *q);
void dbr_quic_streams_expire(struct dbr_quic_session *q);

/* stream_output.c */
/* Lists `s` among the streams that poll() looks at. */
void dbr_quic_stream_notify(struct dbr_quic_session *q, struct dbr_quic_stream *s);
/* Lists `s` among the streams with something to send, if it is one. */
void dbr_quic_stream_schedule(struct dbr_quic_session *q, struct dbr_quic_stream *s);
/* Starts or renews the timeout for the FIN of the peer. */
void dbr_quic_stream_linger(struct dbr_quic_session *q, struct dbr_quic_stream *s);
int dbr_quic_stream_send(struct dbr_quic_session *q, struct dbr_quic_stream *s,
                         debros_bytes head, debros_bytes rest);
int dbr_quic_stream_send_extra(struct dbr_quic_session *q, struct dbr_quic_stream *s,
                               debros_bytes data);
void dbr_quic_stream_finish(struct dbr_quic_session *q, struct dbr_quic_stream *s);
/* ngtcp2 has taken `len` bytes, and with `has_fin` the end. */
void dbr_quic_stream_sent(struct dbr_quic_session *q, struct dbr_quic_stream *s,
                          size_t len, bool has_fin);
/* Drops what is not sent yet, and all that the owner sends later. */
void dbr_quic_stream_stop(struct dbr_quic_session *q, struct dbr_quic_stream *s);

/* send.c */
bool dbr_quic_write(struct dbr_quic_session *q, struct dbr_quic_batch *batch,
                    uint8_t *out);
dbr_time dbr_quic_write_deadline(const struct dbr_quic_session *q);

/* session.c */
int dbr_quic_session_create(struct dbr_quic_session **out,
                            const struct dbr_session_config *config, struct dbr_rng *rng,
                            dbr_time now);
void dbr_quic_session_destroy(struct dbr_quic_session *q);
int dbr_quic_session_recv(struct dbr_quic_session *q, debros_bytes datagram,
                          const struct dbr_endpoint *from);
dbr_time dbr_quic_session_deadline(const struct dbr_quic_session *q);
int dbr_quic_session_expire(struct dbr_quic_session *q);

#endif
