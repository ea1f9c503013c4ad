/* Resources that a node can run out of for a while, by their error code: disk space
 * (ENOSPC), memory (ENOMEM), file descriptors (ELIMIT), the right to use a file
 * (DBR_EDENIED). Work that needs them waits and is tried again. This is not a failure of
 * the disk. */
#ifndef DBR_BASE_EXHAUSTION_H
#define DBR_BASE_EXHAUSTION_H

#include <stdbool.h>

#include "debros.h"

/* The owner or mode of a file keeps a running member out. It is not EACCES, which says
 * that the caller lacks a role. */
#define DBR_EDENIED (-99)

static inline bool dbr_is_exhaustion(int err)
{
    return err == DEBROS_ENOSPC || err == DEBROS_ENOMEM || err == DEBROS_ELIMIT ||
           err == DBR_EDENIED;
}

/* Whether a file that the node can do without is worth a wait. A permission can stay away
 * for ever. */
static inline bool dbr_is_worth_waiting(int err)
{
    return dbr_is_exhaustion(err) && err != DBR_EDENIED;
}

/* The status for an application or a peer. */
static inline int dbr_public_status(int err)
{
    return err == DBR_EDENIED ? DEBROS_EIO : err;
}

/* The DEBROS_REASON_* of writes that are refused meanwhile, or 0. */
static inline int dbr_exhaustion_reason(int err)
{
    return err == DEBROS_ENOSPC ? DEBROS_REASON_DISK_FULL : 0;
}

/* debros_strerror(), but for descriptors it says "open files", as the system does. */
const char *dbr_exhaustion_text(int err);

/* The refusal of a write by `who` ("the leader"): a text, and a status which says that
 * the write was not applied. This is not ELIMIT, because ELIMIT can also be the result of
 * a statement. */
#define DBR_SHORTAGE_REFUSAL 192
int dbr_exhaustion_refuse(char out[DBR_SHORTAGE_REFUSAL], int err, const char *who);

#endif
