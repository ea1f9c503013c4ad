/* Moves an open stream from a circuit to a better connection with the same peer. The
 * machines above notice nothing: the stream keeps its id, and no byte is lost. Without
 * this, the streams of Raft and pub/sub would stay on the relay for ever.
 *
 *   the side that has opened the stream         the other side
 *   opens a new stream, names the old one  -->
 *                                          <--  YES on the new one, or a reset
 *   finishes the old one                   -->  has all old bytes
 *   has all old bytes                      <--  finishes the old one
 *   YES on the new one, then data          -->  sends data too
 *
 * The new stream has the kind MIGRATION. At the end of the old bytes, the two exchange
 * their places. */
#ifndef DBR_SWARM_RELAY_MIGRATION_H
#define DBR_SWARM_RELAY_MIGRATION_H

#include <stdbool.h>

#include "conn/session.h"

struct dbr_conn;
struct dbr_stream;
struct dbr_swarm;

#define DBR_MIGRATION_ID "/debros/move/1.0.0"

enum dbr_migration_state {
    DBR_MIGRATION_NONE,
    DBR_MIGRATION_NEVER,    /* a migration has failed; the stream stays */
    DBR_MIGRATION_UNSURE,   /* the same, but the other side may have agreed */
    DBR_MIGRATION_ASKED,    /* the opener waits for YES */
    DBR_MIGRATION_AGREED,   /* the other side waits for the end of the old bytes */
    DBR_MIGRATION_DRAINING, /* the opener waits for the same */
    DBR_MIGRATION_ARRIVED   /* the other side waits for YES */
};

/* Meanwhile the end of a side has another meaning, so a real end must wait. */
static inline bool dbr_migration_is_running(enum dbr_migration_state state)
{
    return state >= DBR_MIGRATION_ASKED;
}

/* New bytes must wait in the queue of the stream. */
static inline bool dbr_migration_holds_bytes(enum dbr_migration_state state)
{
    return state >= DBR_MIGRATION_DRAINING;
}

/* Starts to move the own streams of a circuit that is not the best connection. */
void dbr_migration_begin_all(struct dbr_swarm *swarm, struct dbr_conn *circuit);
/* Accepts a stream of DBR_MIGRATION_ID. False: it is another protocol, or the peer may
 * not use it. */
bool dbr_migration_incoming(struct dbr_swarm *swarm, struct dbr_conn *conn,
                            const struct dbr_session_event *event);
/* For a stream of the kind MIGRATION, or with a running migration. False: handle `event`,
 * which may have fewer bytes now, as usual. */
bool dbr_migration_event(struct dbr_swarm *swarm, struct dbr_stream *stream,
                         struct dbr_session_event *event);
/* One of the same streams leaves its connection. */
void dbr_migration_unlink(struct dbr_swarm *swarm, struct dbr_stream *stream);

#endif
