/* The whole node as one state machine: events in, effects out. No I/O, no clock, no
 * threads.
 *
 * Report events with the functions below, then call dbr_core_poll() until it returns
 * false. Call dbr_core_expire() when `now` has passed dbr_core_deadline(). Report all
 * events of a turn before you poll, so that requests share one log entry, and messages
 * share one write. */
#ifndef DBR_CORE_CORE_H
#define DBR_CORE_CORE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/clock.h"
#include "base/rng.h"
#include "core/jobs.h"
#include "frame/bootstrap.h"
#include "frame/config.h"
#include "frame/effects.h"
#include "frame/jobs.h"
#include "frame/request.h"
#include "health/host.h"
#include "multi/datagrams.h"
#include "multi/multiaddr.h"
#include "transfer/job.h"

struct dbr_core;

/* Whether every node uses this protocol id for something other than Kademlia. */
bool dbr_core_speaks(const char *protocol);
/* `rng` is borrowed until dbr_core_destroy(). `wall_ms`: Unix time. Errors: EINVAL
 * (detail), EIO, ENOMEM. */
int dbr_core_create(struct dbr_core **out, const struct dbr_core_config *config,
                    struct dbr_rng *rng, dbr_time now, int64_t wall_ms,
                    debros_detail *detail);
/* Ends at once, like a crash. Before this, call dbr_core_abort() and poll, so that all
 * requests are returned. Jobs that the executor still has must have come back, or must
 * have been destroyed. */
void dbr_core_destroy(struct dbr_core *core);

/* ---- In: time ---------------------------------------------------------------- */

/* Call it once per turn, before other events. `wall_ms` is the Unix time in milliseconds,
 * which entries contain. */
void dbr_core_wall(struct dbr_core *core, int64_t wall_ms);
/* What SQL must add to that time, because most members agree on another one; mostly 0. */
int64_t dbr_core_wall_correction(const struct dbr_core *core);
/* Tells the next `now` in microseconds, and returns it in milliseconds. Only the metrics
 * need the finer time; without this call they count whole milliseconds. */
dbr_time dbr_core_clock(struct dbr_core *core, uint64_t now_us);
dbr_time dbr_core_deadline(struct dbr_core *core);
void dbr_core_expire(struct dbr_core *core, dbr_time now);

/* ---- In: the network; see swarm/swarm.h for the meaning ------------------------ */

void dbr_core_listening(struct dbr_core *core, const struct dbr_multiaddr *addr,
                        dbr_time now);
void dbr_core_not_listening(struct dbr_core *core, const struct dbr_multiaddr *addr,
                            dbr_time now);
/* A packet of multicast DNS: see swarm/mdns/mdns.h. Ignored without config.mdns. */
void dbr_core_multicast(struct dbr_core *core, debros_bytes packet, bool same_host,
                        dbr_time now);
/* The network interfaces or addresses of the machine have changed: mDNS asks again. */
void dbr_core_network_changed(struct dbr_core *core, dbr_time now);
void dbr_core_accepted(struct dbr_core *core, uint64_t conn,
                       const struct dbr_multiaddr *remote, dbr_time now);
void dbr_core_dialed(struct dbr_core *core, uint64_t conn, dbr_time now);
void dbr_core_dial_failed(struct dbr_core *core, uint64_t conn, int reason,
                          const char *detail, dbr_time now);
void dbr_core_recv(struct dbr_core *core, uint64_t conn, debros_bytes bytes,
                   dbr_time now);
void dbr_core_closed(struct dbr_core *core, uint64_t conn, dbr_time now);
void dbr_core_written(struct dbr_core *core, uint64_t conn, size_t len, dbr_time now);

/* ---- QUIC; see swarm/udp.h for the meaning ------------------------------------- */

void dbr_core_routed(struct dbr_core *core, uint64_t conn, const struct dbr_path *path,
                     bool has_more, dbr_time now);
void dbr_core_datagram(struct dbr_core *core, const struct dbr_datagrams *datagrams,
                       dbr_time now);
void dbr_core_unreachable(struct dbr_core *core, const struct dbr_datagrams *sent,
                          int reason, const char *detail, dbr_time now);
/* These two replace dbr_core_poll() between STOPPED and dbr_core_destroy(). */
dbr_time dbr_core_leave(struct dbr_core *core, dbr_time now);
const struct dbr_datagrams *dbr_core_take_datagrams(struct dbr_core *core, dbr_time now);

/* ---- In: the store ------------------------------------------------------------- */

/* The core owns `job` again. For log operations, the last one completes all operations
 * before it. */
void dbr_core_job_done(struct dbr_core *core, enum dbr_job_kind kind, void *job,
                       dbr_time now);

/* The log or the databases wait for a resource (base/exhaustion.h); 0: they no longer
 * wait. A leader transfers leadership to another voter if there is one, and refuses
 * writes until then. */
void dbr_core_short(struct dbr_core *core, int of, dbr_time now);
/* MEMBER, at the start: the databases that have reached their limit (the core takes
 * ownership). Later, the jobs of the applier report this. */
void dbr_core_full(struct dbr_core *core, struct dbr_full *full);

/* ---- In: the world outside ------------------------------------------------------- */

/* The answer to the effect MEASURE. */
void dbr_core_measured(struct dbr_core *core, const struct dbr_host *host, dbr_time now);

/* ---- In: the application -------------------------------------------------------- */

/* Lends `request` to the core; DBR_CORE_DONE returns it. */
void dbr_core_request(struct dbr_core *core, struct dbr_request *request, dbr_time now);
void dbr_core_cancel(struct dbr_core *core, struct dbr_request *request, dbr_time now);
/* The application has closed `feed`. */
void dbr_core_close_feed(struct dbr_core *core, debros_feed feed, dbr_time now);
/* The application has received or dropped this number of events of a feed that can block
 * publishers. */
void dbr_core_drained(struct dbr_core *core, debros_feed feed, size_t events, size_t size,
                      dbr_time now);
/* Stops in an orderly way: refuses new requests, transfers leadership, writes the peer
 * cache, closes connections. STOPPED follows at most 3 seconds after `now`. */
void dbr_core_stop(struct dbr_core *core, dbr_time now);
/* All requests of the core are returned with `status`, by DONE in the next polls. */
void dbr_core_abort(struct dbr_core *core, int status);

/* ---- Out -------------------------------------------------------------------------- */

bool dbr_core_poll(struct dbr_core *core, struct dbr_effect *effect, dbr_time now);
/* Takes an effect that is ready; the caller need not read the clock for it. False: call
 * dbr_core_poll(). */
bool dbr_core_take_effect(struct dbr_core *core, struct dbr_effect *effect);
/* The number of reads and writes, of all callers, that wait for their answer here. */
size_t dbr_core_sql_pending(const struct dbr_core *core);
/* False: the databases in the store are left over from an earlier time as a replica, or
 * follow another log. */
bool dbr_core_has_true_replica(const struct dbr_core *core);
/* Valid until the next call. */
const struct dbr_access *dbr_core_access(const struct dbr_core *core);
/* The same. */
const struct dbr_members *dbr_core_members(const struct dbr_core *core);
struct dbr_buf dbr_core_take_output(struct dbr_core *core, uint64_t conn);
/* The name to resolve for a DIAL with `by_name`. False: `conn` was closed meanwhile. */
bool dbr_core_dial_name(const struct dbr_core *core, uint64_t conn,
                        struct dbr_name *name);

#endif
