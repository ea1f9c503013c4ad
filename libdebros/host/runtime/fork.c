#include "runtime/fork.h"

#include "db/fork.h"
#include "files/clofork.h"
#include "os/process.h"

static struct dbr_once once = DBR_ONCE_INIT;
static struct dbr_mutex lock = DBR_MUTEX_INIT;
static struct dbr_list nodes; /* protected by `lock` */

/* The thread that forks holds all locks meanwhile. So in the child the locks are free and
 * the data that they protect is consistent. */
static void before_fork(void)
{
    struct dbr_list *item, *tmp;
    dbr_mutex_lock(&lock);
    DBR_LIST_FOREACH(item, tmp, &nodes)
    {
        debros_node *node = DBR_LIST_ENTRY(item, debros_node, link);
        dbr_mutex_lock(&node->completion.lock);
    }
    dbr_db_before_fork();
}

static void unlock(void)
{
    struct dbr_list *item, *tmp;
    dbr_db_after_fork();
    DBR_LIST_FOREACH(item, tmp, &nodes)
    {
        debros_node *node = DBR_LIST_ENTRY(item, debros_node, link);
        dbr_mutex_unlock(&node->completion.lock);
    }
    dbr_mutex_unlock(&lock);
}

/* A node that was not started has no threads, so the child may start its copy. Its kernel
 * objects must be different from the parent's. */
static bool renew(debros_node *node)
{
    struct dbr_completion *c = &node->completion;
    if (node->state != DBR_NODE_NEW || c->has_thread || dbr_loop_fork(node->loop) != 0) {
        return false;
    }
    return c->mode != DBR_CALLBACKS_RING || dbr_wake_pair_renew(&c->pair);
}

/* Nothing is delivered or waited for any more. */
static void end(debros_node *node)
{
    struct dbr_completion *c = &node->completion;
    atomic_store(&node->local_reads.places, 0);
    c->feeds.in_child = true;
    c->quitting = true;
    /* The object still counts waiting threads that do not exist in the child. */
    for (unsigned i = 0; i < DBR_COMPLETION_CONDS; i++) {
        dbr_cond_init(&c->changed[i]);
    }
    dbr_cond_init(&c->all_back);
    dbr_cond_init(&c->feeds.arrived);
    if (c->mode == DBR_CALLBACKS_RING) {
        /* The parent's loop may watch this descriptor with an epoll instance that the
         * child shares. So the child gets another descriptor, which is never ready. */
        dbr_wake_pair_silence(&c->pair);
    }
}

static void after_fork_in_child(void)
{
    struct dbr_list *item, *tmp;
    dbr_clofork_close_all();
    DBR_LIST_FOREACH(item, tmp, &nodes)
    {
        debros_node *node = DBR_LIST_ENTRY(item, debros_node, link);
        if (!renew(node)) {
            end(node);
        }
    }
    unlock();
    DBR_LIST_FOREACH(item, tmp, &nodes)
    {
        if (dbr_fork_is_child(DBR_LIST_ENTRY(item, debros_node, link))) {
            dbr_list_remove(item);
        }
    }
}

static void init(void)
{
    dbr_list_init(&nodes);
    dbr_process_on_fork(before_fork, unlock, after_fork_in_child);
}

void dbr_fork_add(debros_node *node)
{
    dbr_once_run(&once, init);
    dbr_mutex_lock(&lock);
    dbr_list_push_back(&nodes, &node->link);
    dbr_mutex_unlock(&lock);
}

void dbr_fork_remove(debros_node *node)
{
    dbr_mutex_lock(&lock);
    dbr_list_remove(&node->link);
    dbr_mutex_unlock(&lock);
}
