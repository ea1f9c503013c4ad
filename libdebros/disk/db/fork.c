#include "db/fork.h"

#include <sqlite3.h>
#include <stdbool.h>
#include <stddef.h>

#include "base/check.h"

/* SQLite says that these are for its own use: its code nests them, in an order that may
 * change. Therefore we wait for none of them while we hold another one. */
static const int locks[] = {
    SQLITE_MUTEX_STATIC_OPEN, SQLITE_MUTEX_STATIC_VFS1, SQLITE_MUTEX_STATIC_PRNG,
    SQLITE_MUTEX_STATIC_MAIN, SQLITE_MUTEX_STATIC_LRU,  SQLITE_MUTEX_STATIC_PMEM,
    SQLITE_MUTEX_STATIC_MEM,
};
#define N_LOCKS  DBR_COUNT(locks)
#define ATTEMPTS 100000 /* then fork() goes on without */

static bool are_held; /* by the thread that forks */

static sqlite3_mutex *lock_at(size_t i)
{
    return sqlite3_mutex_alloc(locks[i % N_LOCKS]);
}

static void give_back(size_t first, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        sqlite3_mutex_leave(lock_at(first + i));
    }
}

/* Waits for the lock *first, however long its holder has no processor, and tries the
 * others. False: it holds none, and *first is the one that was taken. */
static bool take_all(size_t *first)
{
    sqlite3_mutex_enter(lock_at(*first));
    for (size_t n = 1; n < N_LOCKS; n++) {
        if (sqlite3_mutex_try(lock_at(*first + n)) != SQLITE_OK) {
            give_back(*first, n);
            *first = (*first + n) % N_LOCKS;
            return false;
        }
    }
    return true;
}

void dbr_db_before_fork(void)
{
    size_t first = 0;
    bool has_all = false;
    /* SQLite starts under a lock that has no name. This waits until that is over. */
    (void)sqlite3_initialize();
    for (int i = 0; !has_all && i < ATTEMPTS; i++) {
        has_all = take_all(&first);
    }
    are_held = has_all;
}

void dbr_db_after_fork(void)
{
    if (are_held) {
        are_held = false;
        give_back(0, N_LOCKS);
    }
}
