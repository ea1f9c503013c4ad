#include "api/backup/auto_backup.h"
#include "base/alloc.h"
#include "base/check.h"
#include "base/detail.h"
#include "crypto/system.h"
#include "files/user_file.h"
#include "os/process.h"
#include "os/thread.h"
#include "runtime/calls/open_transactions.h"
#include "runtime/failpoints.h"
#include "runtime/fork.h"
#include "runtime/identity.h"
#include "runtime/lifecycle.h"
#include "runtime/node.h"
#include "runtime/start.h"

const char *debros_version(void)
{
    return DEBROS_VERSION;
}

static void init_logger(debros_node *node)
{
    const debros_config *c = &node->config.c;
    dbr_log_sink_init(&node->sink, c->log, c->log_data);
    node->logger = (struct dbr_logger){.level = c->log_level,
                                       .sink = c->log == NULL ? NULL : dbr_log_sink_write,
                                       .data = &node->sink};
}

/* Reads the identity before the start if possible; the start reports errors. */
static void look_at_identity(debros_node *node)
{
    struct dbr_keypair keypair;
    const char *path = node->config.identity_path;
    node->has_key_file = path != NULL && !dbr_user_file_is_pipe(path);
    if (path == NULL) {
        dbr_keypair_generate(&node->identity, &node->rng);
        dbr_start_publish_peer_id(node, &node->identity);
    } else if (!node->has_key_file) {
        node->identity_status =
            dbr_identity_load(&node->identity, path, &node->identity_detail);
        if (node->identity_status == 0) {
            dbr_start_publish_peer_id(node, &node->identity);
        }
    } else if (dbr_identity_load(&keypair, path, NULL) == 0) {
        dbr_start_publish_peer_id(node, &keypair);
        dbr_keypair_wipe(&keypair);
    }
}

static enum dbr_callbacks callbacks(const debros_config *config)
{
    return config->inline_callbacks  ? DBR_CALLBACKS_INLINE
           : config->callback_thread ? DBR_CALLBACKS_THREAD
                                     : DBR_CALLBACKS_RING;
}

static int create_parts(debros_node *node)
{
    int err = dbr_completion_init(&node->completion, callbacks(&node->config.c));
    if (err != 0) {
        return err;
    }
    node->completion.only_dispatch =
        node->config.c.only_dispatch && node->completion.mode == DBR_CALLBACKS_RING;
    err = dbr_loop_create(&node->loop, &dbr_lifecycle_handler, node);
    if (err == 0) {
        const debros_config *c = &node->config.c;
        dbr_loop_busy_poll(node->loop, c->client ? c->client_busy_poll : c->busy_poll);
        err = dbr_mailbox_open(&node->mailbox, node->loop, dbr_lifecycle_mail, node);
    }
    node->completion.feeds.mailbox = node->mailbox;
    if (err == 0 && node->config.c.client) {
        dbr_borrow_init(&node->completion.borrow, node->loop, node->mailbox,
                        node->config.c.client_busy_poll);
    }
    if (err != 0) {
        dbr_loop_destroy(node->loop);
        dbr_completion_stop(&node->completion);
        dbr_completion_finish(&node->completion);
    }
    return err;
}

int debros_node_create(debros_node **out, const debros_config *config,
                       debros_detail *detail)
{
    *out = NULL;
    dbr_failpoints_from_environment();
    dbr_process_reserve_stdio();
    debros_node *node = dbr_calloc(1, sizeof(*node));
    if (node == NULL) {
        return dbr_detail_set(detail, DEBROS_ENOMEM, "out of memory");
    }
    int err = dbr_config_init(&node->config, config, detail);
    if (err != 0) {
        dbr_free(node);
        return err;
    }
    err = dbr_crypto_init();
    if (err == 0) {
        err = create_parts(node);
    }
    if (err != 0) {
        dbr_config_finish(&node->config);
        dbr_free(node);
        return dbr_detail_set(detail, err, "cannot create a node: %s",
                              debros_strerror(err));
    }
    init_logger(node);
    dbr_gauges_init(&node->gauges);
    dbr_backup_schedule_init(&node->backup_schedule);
    dbr_local_reads_init(&node->local_reads);
    dbr_list_init(&node->finished);
    node->end.type = DBR_MAIL_END;
    dbr_rng_system(&node->rng);
    node->aead = dbr_aead_library_create(); /* create it here, because the program cannot
                                               be ending yet */
    look_at_identity(node);
    dbr_fork_add(node);
    *out = node;
    return 0;
}

int debros_node_as(debros_node *node, const char *peer, debros_node **out)
{
    struct dbr_peer_id key;
    dbr_assert(node != NULL && out != NULL);
    *out = NULL;
    if (dbr_is_handle(node)) {
        return DEBROS_EACCES;
    }
    if (node->config.c.client) {
        return DEBROS_ESTATE;
    }
    if (peer == NULL || dbr_peer_id_parse(&key, peer, strlen(peer)) != 0) {
        return DEBROS_EINVAL;
    }
    *out = dbr_handle_create(node, &key);
    return *out != NULL ? 0 : DEBROS_ENOMEM;
}

static void end_thread(debros_node *node)
{
    if (node->has_thread) {
        /* A callback must not do this. */
        dbr_assert(node->thread.id != dbr_thread_self());
        dbr_mailbox_post(node->mailbox, &node->end.link);
        dbr_thread_join(node->thread);
    }
    struct dbr_list rest;
    dbr_list_init(&rest);
    dbr_mailbox_take(node->mailbox, &rest);
    dbr_lifecycle_mail(node, &rest); /* the message of the end itself, and cancellations
                                        of completed calls */
}

void debros_node_destroy(debros_node *node)
{
    if (node != NULL && dbr_is_handle(node)) {
        dbr_handle_destroy(node);
        return;
    }
    if (node == NULL || dbr_fork_is_child(node)) {
        return; /* a copy in a child process has no threads to end */
    }
    dbr_fork_remove(node);
    dbr_auto_backup_quit(node);
    end_thread(node);
    dbr_auto_backup_join(node);
    dbr_backup_schedule_finish(&node->backup_schedule);
    dbr_local_reads_finish(&node->local_reads);
    dbr_completion_stop(&node->completion);
    (void)dbr_completion_dispatch(&node->completion, 0);
    dbr_completion_finish(&node->completion);
    dbr_open_transactions_finish(node);
    dbr_known_keys_finish(&node->known_keys);
    dbr_loop_destroy(node->loop);
    dbr_mailbox_free(node->mailbox);
    dbr_keypair_wipe(&node->identity);
    dbr_aead_library_destroy(node->aead);
    dbr_log_sink_finish(&node->sink);
    dbr_gauges_finish(&node->gauges);
    dbr_config_finish(&node->config);
    dbr_free(node);
}

/* A thread could not be created: the call fails as if it had never been accepted. */
static int undo_start(debros_node *node, debros_req *req)
{
    struct dbr_completion *c = &node->completion;
    dbr_auto_backup_quit(node);
    dbr_auto_backup_join(node);
    dbr_mutex_lock(&c->lock);
    node->state = DBR_NODE_NEW;
    req->reserved[0] = NULL;
    c->pending--;
    dbr_completion_unref(node->start_call);
    node->start_call = NULL;
    dbr_mutex_unlock(&c->lock);
    return dbr_call_refuse(req, DEBROS_ENOMEM,
                           "the thread of the node cannot be started");
}

int debros_start(debros_node *node, debros_req *req, debros_req_cb cb)
{
    dbr_assert(node != NULL && req != NULL);
    struct dbr_call *call = dbr_call_create(DBR_CALL_START, req);
    if (call == NULL) {
        return dbr_call_refuse(req, DEBROS_ENOMEM, "out of memory");
    }
    call->callback.life = cb;
    call->has_callback = cb != NULL;
    int err = dbr_call_submit(node, call);
    if (err != 0) {
        return err;
    }
    if (dbr_auto_backup_start(node) != 0 ||
        dbr_thread_start(&node->thread, "debros-node", dbr_lifecycle_main, node) != 0) {
        return undo_start(node, req);
    }
    node->has_thread = true;
    return 0;
}

int debros_stop(debros_node *node, debros_req *req, debros_req_cb cb)
{
    dbr_assert(node != NULL && req != NULL);
    struct dbr_call *call = dbr_call_create(DBR_CALL_STOP, req);
    if (call == NULL) {
        return dbr_call_refuse(req, DEBROS_ENOMEM, "out of memory");
    }
    call->callback.life = cb;
    call->has_callback = cb != NULL;
    return dbr_call_submit(node, call);
}
