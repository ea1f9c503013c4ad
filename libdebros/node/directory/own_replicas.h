/* A member creates, stops and deletes its replicas as the directory says. It creates a
 * number only once, so no id returns with an empty log and no founder founds twice. It
 * deletes a folder only if its row says `left`, never because a row is missing. */
#ifndef DBR_DIRECTORY_OWN_REPLICAS_H
#define DBR_DIRECTORY_OWN_REPLICAS_H

#include "base/clock.h"

struct dbr_core;

void dbr_own_replicas_look(struct dbr_core *core, dbr_time now);

#endif
