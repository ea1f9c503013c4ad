/* QUIC v1 as the swarm sees it: sessions whose wire consists of datagrams, and what a
 * node does with a datagram that has no session.
 *
 * Spec: RFC 9000 and 9001; github.com/libp2p/specs/blob/master/quic.
 *
 * All of it is a table of functions, which comes from above the line (tls/tls.h). So its
 * users need no library of QUIC, and are the same in a build without QUIC.
 *
 * For each received datagram, call inspect() and look for the session with its key:
 * - There is one: call recv().
 * - There is none, and the kind is FIRST: create a session and call recv(). Or answer
 *   with RETRY or REFUSE.
 * - There is none, and the kind is SHORT: it can be the stateless reset of a peer. Call
 *   recv() of the sessions whose remote() is the sender. Then answer with RESET.
 * - The kind is VERSION or BAD_TOKEN: answer with the same name. */
#ifndef DBR_CONN_QUIC_H
#define DBR_CONN_QUIC_H

#include "conn/session.h"
#include "multi/multiaddr.h"

#define DBR_QUIC_DATAGRAM_MAX 32000 /* bytes; a peer sends no larger datagram */
#define DBR_QUIC_BATCH_MAX    64000 /* bytes of one batch */
#define DBR_QUIC_SEGMENTS_MAX 64    /* datagrams of one batch */
#define DBR_QUIC_ANSWER_MAX   600   /* bytes of an answer without a session */

enum dbr_quic_kind {
    DBR_QUIC_INVALID,   /* drop it; it has no key */
    DBR_QUIC_VERSION,   /* it wants another version of QUIC; it has no key */
    DBR_QUIC_BAD_TOKEN, /* it would be FIRST, but its token of a Retry is wrong or old */
    DBR_QUIC_FIRST,     /* it can start a session */
    DBR_QUIC_LONG,      /* another part of a handshake; without a session, drop it */
    DBR_QUIC_SHORT      /* a packet after the handshake */
};

struct dbr_quic_header {
    enum dbr_quic_kind kind;
    /* All connection ids of a session have the same key, for its whole life. The id that
     * a dialer has chosen for its first datagrams has this key too. */
    uint64_t key;
    /* FIRST: it has the token of our Retry, so the address of the sender is true. */
    bool is_proven;
};

/* No answer is larger than the datagram that it answers. */
enum dbr_quic_answer {
    DBR_QUIC_ANSWER_VERSION,   /* Version Negotiation */
    DBR_QUIC_ANSWER_BAD_TOKEN, /* CONNECTION_CLOSE with INVALID_TOKEN */
    DBR_QUIC_ANSWER_RETRY,     /* for FIRST: the sender must prove its address */
    DBR_QUIC_ANSWER_REFUSE,    /* for FIRST: CONNECTION_CLOSE with CONNECTION_REFUSED */
    DBR_QUIC_ANSWER_RESET      /* for SHORT: a stateless reset, valid after a restart */
};

/* dbr_session_config.quic: what create() needs besides. Borrowed for that call. */
struct dbr_quic_start {
    struct dbr_quic *quic; /* borrowed until destroy() */
    struct dbr_endpoint remote;
    /* A dialer: a random number that no session has. A listener: the key of `first`. */
    uint64_t key;
    debros_bytes first; /* a listener: the FIRST datagram; pass it to recv() afterwards */
};

/* Datagrams that follow each other in memory, for one send with UDP_SEGMENT. Each has
 * `segment` bytes; the last one can be shorter. */
struct dbr_quic_batch {
    struct dbr_endpoint to;
    size_t len;
    size_t segment;
};

/* One for each node. Use it on one thread at a time. */
struct dbr_quic {
    /* Its create() also fails with EPROTO (`first` is not FIRST) and EINTERNAL (TLS). Its
     * out() is always empty: use write(). Its recv() takes one datagram from remote().
     * After goaway(), write() sends the queued data and then CONNECTION_CLOSE. After an
     * error, its open() fails with EUNREACHABLE. */
    const struct dbr_session_ops *session_ops;

    /* ---- Without a session ---- */

    void (*inspect)(struct dbr_quic *quic, struct dbr_quic_header *header,
                    debros_bytes datagram, const struct dbr_endpoint *from, dbr_time now);
    /* Returns the size of the datagram in `out`; 0: send nothing. */
    size_t (*answer)(struct dbr_quic *quic, uint8_t out[DBR_QUIC_ANSWER_MAX],
                     enum dbr_quic_answer answer, debros_bytes datagram,
                     const struct dbr_endpoint *from, struct dbr_rng *rng, dbr_time now);

    /* ---- The wire of a session ---- */

    /* Takes one datagram. Anybody can send one, so most bad ones are ignored. Errors:
     * those of dbr_session_ops.recv, and EUNREACHABLE: the peer has closed the
     * connection. After EUNREACHABLE, poll() still reports what arrived before. */
    int (*recv)(struct dbr_session *session, debros_bytes datagram,
                const struct dbr_endpoint *from, dbr_time now);
    /* Writes the next batch to `out`. False: nothing can be sent now. Call it after all
     * other calls, until it returns false or the socket is full; then read deadline(). It
     * can cause events. After an error, it gives CONNECTION_CLOSE once. */
    bool (*write)(struct dbr_session *session, struct dbr_quic_batch *batch,
                  uint8_t out[DBR_QUIC_BATCH_MAX], dbr_time now);
    /* The session will send nothing more: destroy it. After goaway(), call recv(),
     * expire() and write() until this is true; it takes a second at most. */
    bool (*is_closed)(struct dbr_session *session);
    /* Where the peer is now. It changes if its router gives it another port. */
    struct dbr_endpoint (*remote)(struct dbr_session *session);
    /* When the last packet arrived that the peer has really sent; 0: none yet. */
    dbr_time (*received_at)(struct dbr_session *session);
    /* Another connection id of the peer, for which the session knows the stateless reset;
     * empty: the id in its packets is such a one. The first id of a dialer is not. */
    debros_bytes (*spare_id)(struct dbr_session *session);
    /* Bytes that the session keeps for the wire: sent ones that are not acknowledged,
     * received ones that are out of order, and tables that have grown for them.
     * queued() does not count them. */
    size_t (*memory)(struct dbr_session *session);
};

#endif
