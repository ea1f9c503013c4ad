/* One call of a function is one step for SQLite, however long it takes. So a function
 * whose time is the product of two lengths counts its work, and asks by itself whether
 * its statement must stop. */
#ifndef DBR_DB_FUNCTIONS_WORK_H
#define DBR_DB_FUNCTIONS_WORK_H

#include <stdbool.h>
#include <stddef.h>

#define DBR_WORK_UNIT (1U << 19) /* compared characters between two looks */
#define DBR_WORK_SCAN 16U        /* bytes that the C library scans in the time of one */

struct dbr_work {
    int (*progress)(void *data); /* as SQLite's progress handler; may be NULL */
    void *data;
    size_t done; /* since the last look, by all calls of the statement */
};

/* True: the function must end with SQLITE_INTERRUPT. */
static inline bool dbr_work_must_stop(struct dbr_work *work, size_t amount)
{
    work->done += amount;
    if (work->done < DBR_WORK_UNIT) {
        return false;
    }
    work->done = 0;
    return work->progress != NULL && work->progress(work->data) != 0;
}

#endif
