/* The state of the thread that uses a connection of the applier. */
#include "base/check.h"
#include "vfs/internal.h"

/* SQLite does not say which connection opens a temporary file, or asks for the time. */
static _Thread_local struct dbr_vfs_thread *entered;

void dbr_vfs_enter(struct dbr_vfs_thread *state)
{
    dbr_assert(entered == NULL);
    entered = state;
}

void dbr_vfs_leave(void)
{
    entered = NULL;
}

struct dbr_vfs_thread *dbr_vfs_state(struct dbr_vfs *vfs)
{
    return entered != NULL ? entered : &vfs->state;
}
