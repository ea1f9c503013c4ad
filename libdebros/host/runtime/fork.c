#define _GNU_SOURCE /* dup3 */
#include "runtime/fork.h"

#include <fcntl.h>
#include <pthread.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include "db/fork.h"
#include "files/clofork.h"

static pthread_once_t once = PTHREAD_ONCE_INIT;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct dbr_list nodes; /* protected by `lock` */

/* The thread that forks holds all locks meanwhile. So in the child the locks are free and
 * the data that they protect is consistent. */
static void before_fork(void)
{
    struct dbr_list *item, *tmp;
    pthread_mutex_lock(&lock);
    DBR_LIST_FOREACH(item, tmp, &nodes)
    {
        debros_node *node = DBR_LIST_ENTRY(item, debros_node, link);
        pthread_mutex_lock(&node->completion.lock);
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
        pthread_mutex_unlock(&node->completion.lock);
    }
    pthread_mutex_unlock(&lock);
}

/* Replaces the open file of a descriptor by another one. */
static bool replace(int fd, int with)
{
    bool is_done = with >= 0 && dup3(with, fd, O_CLOEXEC) >= 0;
    if (with >= 0) {
        (void)close(with);
    }
    return is_done;
}

/* A node that was not started has no threads, so the child may start its copy. Its kernel
 * objects must be different from the parent's. */
static bool renew(debros_node *node)
{
    struct dbr_completion *c = &node->completion;
    int fds[2] = {-1, -1};
    if (node->state != DBR_NODE_NEW || c->has_thread || dbr_loop_fork(node->loop) != 0) {
        return false;
    }
    if (c->mode != DBR_CALLBACKS_RING) {
        return true;
    }
    (void)socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, fds);
    bool is_done = replace(c->fds[0], fds[0]);
    return replace(c->fds[1], fds[1]) && is_done;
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
        pthread_cond_init(&c->changed[i], NULL);
    }
    pthread_cond_init(&c->all_back, NULL);
    pthread_cond_init(&c->feeds.arrived, NULL);
    if (c->mode == DBR_CALLBACKS_RING) {
        /* The parent's loop may watch this descriptor with an epoll instance that the
         * child shares. So the child gets another descriptor, which is never ready. */
        (void)replace(c->fds[0], eventfd(0, EFD_CLOEXEC));
        (void)close(c->fds[1]);
        c->fds[1] = -1;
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
    (void)pthread_atfork(before_fork, unlock, after_fork_in_child);
}

void dbr_fork_add(debros_node *node)
{
    pthread_once(&once, init);
    pthread_mutex_lock(&lock);
    dbr_list_push_back(&nodes, &node->link);
    pthread_mutex_unlock(&lock);
}

void dbr_fork_remove(debros_node *node)
{
    pthread_mutex_lock(&lock);
    dbr_list_remove(&node->link);
    pthread_mutex_unlock(&lock);
}
