/* The effects of the core, in order: what it wants the outside to do. */
#ifndef DBR_FRAME_EFFECTS_H
#define DBR_FRAME_EFFECTS_H

#include <stdbool.h>

#include "base/dial_source.h"
#include "base/event.h"
#include "debros.h"
#include "frame/config.h"
#include "frame/jobs.h"
#include "frame/request.h"
#include "multi/datagrams.h"

struct dbr_core;

enum dbr_effect_type {
    DBR_CORE_DIAL,     /* connect a socket to `endpoint` as `conn` */
    DBR_CORE_WRITE,    /* dbr_core_take_output(conn) has bytes for the socket */
    DBR_CORE_CLOSE,    /* flush and close `conn` */
    DBR_CORE_JOB,      /* `job` of a `kind` of jobs.h is for the store; you own it */
    DBR_CORE_DONE,     /* `request` has completed */
    DBR_CORE_EVENT,    /* `event` is for its feed; you own it */
    DBR_CORE_MEASURE,  /* answer with dbr_core_measured() */
    DBR_CORE_ROLES,    /* those of `peer` have changed: dbr_core_access() */
    DBR_CORE_SETTINGS, /* the settings of namespaces may have changed: dbr_core_access()
                        */
    DBR_CORE_MEMBERS,  /* the members may have changed: dbr_core_members() */
    DBR_CORE_READY,    /* CLIENT: connected with a member that answers; MEMBER: at once */
    DBR_CORE_JOINED,   /* JOINER: accepted; store `joined` */
    /* the request for `group` is decided: remove it from the folder */
    DBR_CORE_RECOVERED,
    DBR_CORE_STOPPED,  /* after dbr_core_stop() */
    DBR_CORE_FATAL,    /* the node cannot continue: `status`, `detail` */
    DBR_CORE_SEND_TO,  /* send `datagrams` */
    DBR_CORE_MULTICAST /* send `packet` to the multicast DNS groups, or only to this
                          machine (`same_host`) */
};

struct dbr_joined {
    uint8_t cluster_id[DBR_CLUSTER_ID_SIZE];
    const struct dbr_multiaddr *members; /* addresses with /p2p/ID */
    size_t n_members;
};

struct dbr_effect {
    enum dbr_effect_type type;
    uint64_t conn;
    bool by_name; /* DIAL: use dbr_core_dial_name() instead of `endpoint` */
    struct dbr_endpoint endpoint;
    enum dbr_dial_source source; /* DIAL */
    enum dbr_job_kind kind;
    void *job;
    struct dbr_request *request;
    struct dbr_event *event;
    const struct dbr_joined *joined;       /* valid until the next call */
    const struct dbr_datagrams *datagrams; /* valid until the next call */
    debros_bytes packet;                   /* valid until the next call */
    bool same_host; /* MULTICAST: only for processes of this machine */
    uint32_t group; /* RECOVERED */
    struct dbr_peer_id peer; /* ROLES */
    int status;
    int reason;         /* FATAL: the reason of `status`, DEBROS_REASON_* or 0 */
    const char *detail; /* valid until the next call; never NULL */
};

/* Queues an effect for dbr_core_poll(). */
void dbr_core_effect(struct dbr_core *core, const struct dbr_effect *effect);
/* The node cannot continue. Only the first reason is reported. */
#ifdef __GNUC__
__attribute__((format(printf, 3, 4)))
#endif
void dbr_core_fatal(struct dbr_core *core, int status, const char *format, ...);
/* The node cannot continue, with a DEBROS_REASON_* or 0. */
#ifdef __GNUC__
__attribute__((format(printf, 4, 5)))
#endif
void dbr_core_fatal_for(struct dbr_core *core, int status, int reason, const char *format,
                        ...);
/* Gives a job to the store. */
void dbr_core_job(struct dbr_core *core, enum dbr_job_kind kind, void *job);
/* Queues the last event of a feed. `reason`: DEBROS_REASON_*, a code of SQLite, or 0.
 * False: out of memory. */
bool dbr_core_end_feed(struct dbr_core *core, debros_feed feed, int status, int reason,
                       const char *detail);

#endif
