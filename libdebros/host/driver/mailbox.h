/* Messages from any thread to the loop's thread, in order. The sender owns a message
 * until it posts it; then the receiver owns it. */
#ifndef DBR_DRIVER_MAILBOX_H
#define DBR_DRIVER_MAILBOX_H

#include "base/list.h"

struct dbr_loop;
struct dbr_mailbox;

/* `deliver` gets a list of all messages that wait, and has to empty it. Errors:
 * ENOMEM. */
int dbr_mailbox_open(struct dbr_mailbox **out, struct dbr_loop *loop,
                     void (*deliver)(void *data, struct dbr_list *mail), void *data);
/* May be called from any thread. */
void dbr_mailbox_post(struct dbr_mailbox *box, struct dbr_list *mail);
/* Posts, but wakes nobody. The caller sees to it that the loop reads its mailbox. */
void dbr_mailbox_put(struct dbr_mailbox *box, struct dbr_list *mail);
/* Any thread: the loop makes a turn, and reads its mailbox. */
void dbr_mailbox_wake(struct dbr_mailbox *box);
/* The loop's thread: calls `deliver` now. False: there was no message. */
bool dbr_mailbox_deliver(struct dbr_mailbox *box);
/* Moves the messages that wait to the end of `out`. */
void dbr_mailbox_take(struct dbr_mailbox *box, struct dbr_list *out);
/* Call it when the loop has ended and no thread posts any more. NULL is allowed. */
void dbr_mailbox_free(struct dbr_mailbox *box);

#endif
