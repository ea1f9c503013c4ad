/* The way of a message to libraft: decoded, answered here, refused, kept for a while, or
 * delivered. */
#ifndef DBR_CONSENSUS_MESSAGES_INBOX_H
#define DBR_CONSENSUS_MESSAGES_INBOX_H

#include <stdbool.h>

#include "base/bytes.h"
#include "consensus/consensus.h"
#include "consensus/messages/message.h"

/* A leader's snapshot that has been announced. Points into itself: never moved. */
struct dbr_inbox_install {
    struct dbr_message message;
    char address[DBR_SERVER_ADDRESS_MAX];
    struct dbr_buf descriptor;
};

struct dbr_inbox {
    /* Kept until its files are here. Also while own entries or an own snapshot are on
     * their way to the disk: libraft would mix it with them. */
    struct dbr_inbox_install *install;
    bool told;    /* FETCH has been queued for it */
    bool fetched; /* it can be delivered: the files are here, or nobody needs them */
    /* c->last_command at FETCH. The pages of a snapshot lie on top of the databases as
     * they were then. After a later command it is fetched again. */
    uint64_t base;
    bool is_expected; /* the databases wait for it, or for one that it has replaced */
    const struct dbr_message *delivered; /* while one is */
};

void dbr_inbox_finish(struct dbr_inbox *inbox);
int dbr_inbox_recv(struct dbr_consensus *c, uint64_t from, debros_bytes bytes);
/* Delivers what can be delivered now. Returns whether there was anything. If the log does
 * not take a snapshot that was asked for, a FETCH with a status says so. */
bool dbr_inbox_deliver_kept(struct dbr_consensus *c);
/* What dbr_consensus_fetched() says. */
void dbr_inbox_fetched(struct dbr_consensus *c, int status, debros_bytes descriptor);
/* Fills a FETCH event. */
void dbr_inbox_show(const struct dbr_consensus *c, struct dbr_consensus_event *event);

#endif
