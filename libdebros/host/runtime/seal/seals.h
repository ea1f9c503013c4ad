/* Seals, as a layer above the requests. A call with a seal waits until the node has the
 * keys. Then its values are encrypted, and it goes to the core like any other call. Its
 * results and events are decrypted before the application gets them. The core sees only
 * ciphertext. All functions here run on the node thread. */
#ifndef DBR_RUNTIME_SEAL_SEALS_H
#define DBR_RUNTIME_SEAL_SEALS_H

#include "base/event.h"
#include "runtime/calls/call.h"

/* Belongs to the node thread. A zeroed struct is valid. */
struct dbr_seals {
    struct dbr_cached_seal *cache;
    struct dbr_sealed_feed *feeds;
    dbr_time wake_at; /* when dbr_seals_work() has something to do */
    uint64_t run;     /* for the stamps of messages */
    uint64_t n_messages;
};

/* Takes over a new call that has a seal. */
void dbr_seals_submit(debros_node *node, struct dbr_call *call);
/* Takes over such a call when it has its answer and its status. */
void dbr_seals_answered(debros_node *node, struct dbr_call *call);
/* Completes the call if it waits for keys. */
void dbr_seals_cancel(debros_node *node, struct dbr_call *call);
/* True: the feed of `event` has a seal, and the event was taken over. */
bool dbr_seals_event(debros_node *node, struct dbr_event *event);
/* The feed has ended. It does not need to have a seal. */
void dbr_seals_close_feed(debros_node *node, debros_feed id);
/* Continues calls and feeds that wait. True: the core may have new effects. */
bool dbr_seals_work(debros_node *node, dbr_time now);
/* Call it when the core has returned all calls. Completes the rest, and wipes the
 * keys. */
void dbr_seals_close(debros_node *node);

#endif
