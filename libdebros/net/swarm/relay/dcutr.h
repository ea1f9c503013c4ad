/* DCUtR: two peers with a circuit agree on a moment at which both dial. Each dial opens
 * the own router for the dial of the other peer.
 *
 * Spec: github.com/libp2p/specs/blob/master/relay/DCUtR.md
 *
 * The peer that has accepted the circuit is the initiator. It sends CONNECT, gets
 * CONNECT, sends SYNC, and dials after half of that round trip. The responder dials when
 * it gets SYNC. This is the codec and the machine of one circuit; punch.h runs it. */
#ifndef DBR_SWARM_RELAY_DCUTR_H
#define DBR_SWARM_RELAY_DCUTR_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "multi/multiaddr.h"

#define DBR_DCUTR_ID          "/libp2p/dcutr"
#define DBR_DCUTR_MESSAGE_MAX 4096
#define DBR_DCUTR_ADDRS_MAX   8 /* of one message; the others are skipped */

#define DBR_DCUTR_FIRST_MS  250  /* after the circuit opens: identify runs first */
#define DBR_DCUTR_ANSWER_MS 5000 /* timeout for the next message */
#define DBR_DCUTR_TRY_MS    3000 /* from a dial to the next try */
#define DBR_DCUTR_SKEW_MS   50   /* see wait_ms() */
#define DBR_DCUTR_TRIES     3    /* then a pause follows, which doubles each time */
/* A try can leave a wrong mapping in a router, and Linux keeps it for two minutes. */
#define DBR_DCUTR_PAUSE_MIN_MS 130000
#define DBR_DCUTR_PAUSE_MAX_MS 1800000

enum dbr_dcutr_type { DBR_DCUTR_CONNECT = 100, DBR_DCUTR_SYNC = 300 };

struct dbr_dcutr_message {
    enum dbr_dcutr_type type;
    struct dbr_multiaddr addrs[DBR_DCUTR_ADDRS_MAX];
    size_t n_addrs;
};

/* Appends the message with its length. */
void dbr_dcutr_encode(struct dbr_buf *out, const struct dbr_dcutr_message *message);
/* `body` is a message without its length. Addresses of an unknown kind are skipped. 0 or
 * EPROTO. */
int dbr_dcutr_decode(struct dbr_dcutr_message *message, debros_bytes body);

enum dbr_dcutr_state {
    DBR_DCUTR_IDLE,
    DBR_DCUTR_ASKED,   /* the initiator waits for CONNECT */
    DBR_DCUTR_SYNCED,  /* the initiator waits until SYNC has arrived */
    DBR_DCUTR_ANSWERED /* the responder waits for SYNC */
};

/* What the caller must do. */
enum dbr_dcutr_action {
    DBR_DCUTR_NOTHING,
    DBR_DCUTR_ASK,       /* open a stream, and send CONNECT */
    DBR_DCUTR_ANSWER,    /* keep the addresses of the message, and send CONNECT */
    DBR_DCUTR_SEND_SYNC, /* keep the addresses of the message, and send SYNC */
    DBR_DCUTR_DIAL,
    DBR_DCUTR_RESET /* this try has failed: reset its stream */
};

struct dbr_dcutr {
    bool is_initiator;
    enum dbr_dcutr_state state;
    uint32_t tries; /* since the last pause */
    uint32_t n_pauses;
    uint32_t pause_ms; /* the last one; 0: none yet */
    dbr_time asked_at;
    dbr_time deadline;
};

void dbr_dcutr_init(struct dbr_dcutr *dcutr, bool is_initiator, dbr_time now);
enum dbr_dcutr_action dbr_dcutr_recv(struct dbr_dcutr *dcutr, enum dbr_dcutr_type type,
                                     dbr_time now);
/* The stream of this try has ended, or could not be opened. */
void dbr_dcutr_lost(struct dbr_dcutr *dcutr, dbr_time now);
dbr_time dbr_dcutr_deadline(const struct dbr_dcutr *dcutr);
enum dbr_dcutr_action dbr_dcutr_expire(struct dbr_dcutr *dcutr, dbr_time now);

#endif
