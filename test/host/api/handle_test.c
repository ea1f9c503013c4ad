/* debros_node_as(). core/handles_test.c compares the rights of each kind of request. */
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "harness.h"

#define MAX_PENDING 16

static struct harness_folder folder;
static debros_node *node;
static debros_node *writer;
static debros_node *admin; /* of all namespaces */
static debros_node *nobody;

static int done(debros_node *on, int err, debros_req *req)
{
    err = err != 0 ? err : debros_wait(on, req);
    debros_release(on, req);
    return err;
}

static debros_node *handle_for(char letter)
{
    char token[] = "dbt_aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa";
    char peer[64];
    debros_node *handle = NULL;
    token[4] = letter;
    assert_int_equal(debros_http_token_peer(token, peer), 0);
    assert_int_equal(debros_node_as(node, peer, &handle), 0);
    assert_string_equal(debros_node_peer_id(handle), peer);
    return handle;
}

/* NULL revokes the roles. */
static void grant(const debros_node *handle, const char *ns, const char *roles)
{
    debros_ns req = {.ns = ns, .peer = debros_node_peer_id(handle), .roles = roles};
    int err = (roles != NULL ? debros_ns_grant : debros_ns_revoke)(node, &req, NULL);
    assert_int_equal(done(node, err, &req.base), 0);
}

static int set_up(void **state)
{
    (void)state;
    harness_folder_make(&folder);
    debros_node_destroy(harness_lead(&folder));
    debros_config config = harness_config(&folder);
    config.only_dispatch = true;
    config.max_pending = MAX_PENDING;
    node = harness_create(&config);
    assert_int_equal(harness_start(node), 0);
    assert_int_equal(harness_exec(node, "CREATE TABLE t(id)"), 0);
    writer = handle_for('w');
    admin = handle_for('a');
    nobody = handle_for('n');
    grant(writer, "default", "writer");
    grant(admin, "*", "admin");
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    debros_node_destroy(writer);
    debros_node_destroy(admin);
    debros_node_destroy(nobody);
    debros_node_destroy(node);
    harness_folder_remove(&folder);
    return 0;
}

static void a_handle_is_not_its_member(void **state)
{
    (void)state;
    const char *addr = NULL;
    debros_node *out = NULL;
    debros_req req = {0};
    debros_config config = harness_client(node, &addr);
    debros_node *client = harness_create(&config);
    assert_int_equal(debros_node_as(client, debros_node_peer_id(admin), &out),
                     DEBROS_ESTATE);
    debros_node_destroy(client);
    assert_int_equal(debros_node_as(node, "", &out), DEBROS_EINVAL);
    assert_int_equal(debros_node_as(node, NULL, &out), DEBROS_EINVAL);
    assert_int_equal(debros_node_as(admin, debros_node_peer_id(node), &out),
                     DEBROS_EACCES);
    assert_null(out);
    assert_int_equal(debros_start(admin, &req, NULL), DEBROS_EACCES);
    assert_int_equal(debros_stop(admin, &req, NULL), DEBROS_EACCES);
    assert_null(debros_node_listen_addr(admin, 0));
    assert_true(debros_may_wait(admin));
    assert_int_equal(debros_event_fd(admin), debros_event_fd(node));
    debros_net ping = {.target = debros_node_listen_addr(node, 0)};
    assert_int_equal(done(admin, debros_ping(admin, &ping, NULL), &ping.base),
                     DEBROS_EACCES);
}

/* headers/handles_test.py checks that this file has each function that takes a node. */
#define REFUSE_ALL(type, arguments, ...)                                                 \
    do {                                                                                 \
        int (*const calls[])(debros_node *, type *, type##_cb) = {__VA_ARGS__};          \
        for (size_t i = 0; i < DBR_COUNT(calls); i++) {                                  \
            type req = arguments;                                                        \
            if (done(nobody, calls[i](nobody, &req, NULL), &req.base) !=                 \
                DEBROS_EACCES) {                                                         \
                fail_msg("call %zu with a " #type " was not refused", i);                \
            }                                                                            \
        }                                                                                \
    } while (0)

static void an_unknown_key_gets_no_data(void **state)
{
    (void)state;
    const debros_statement one = {.sql = "SELECT 1"};
    const debros_bytes key = {(const uint8_t *)"k", 1};
    const uint8_t version[12] = {[7] = 1};
    const debros_kv_op op = {.type = DEBROS_KV_GET, .key = key};
    const debros_post post = {.topic = "news"};
    const debros_sql sql = {.statements = &one, .n_statements = 1};
    const debros_kv kv = {
        .key = key, .version = {version, sizeof(version)}, .ops = &op, .n_ops = 1};
    const debros_pubsub pubsub = {.pattern = "news", .posts = &post, .n_posts = 1};
    REFUSE_ALL(debros_sql, sql, debros_sql_exec, debros_sql_query, debros_sql_run,
               debros_sql_schema, debros_sql_describe);
    REFUSE_ALL(debros_stream, {.statement = &one}, debros_sql_stream);
    REFUSE_ALL(debros_kv, kv, debros_kv_put, debros_kv_create, debros_kv_cas,
               debros_kv_get, debros_kv_take, debros_kv_delete, debros_kv_exists,
               debros_kv_list, debros_kv_touch, debros_kv_add, debros_kv_clear,
               debros_kv_get_many, debros_kv_commit);
    REFUSE_ALL(debros_watch, {.key = key}, debros_kv_watch);
    const debros_stream_post message = {.payload = key};
    const char *receipt = "1-1-1";
    const debros_streams streams = {.stream = "s",
                                    .consumer = "c",
                                    .posts = &message,
                                    .n_posts = 1,
                                    .receipts = &receipt,
                                    .n_receipts = 1};
    REFUSE_ALL(debros_streams, streams, debros_stream_append, debros_stream_read,
               debros_stream_take, debros_stream_ack, debros_stream_retry);
    REFUSE_ALL(debros_stream_setup, {.action = DEBROS_STREAM_LIST}, debros_stream_admin);
    REFUSE_ALL(debros_pubsub, pubsub, debros_subscribe, debros_publish, debros_ask,
               debros_topics, debros_gossip_peers);
    debros_sql now = sql;
    assert_int_equal(done(nobody, debros_sql_exec_now(nobody, &now), &now.base),
                     DEBROS_EACCES);
}

static void an_unknown_key_gets_nothing_about_the_cluster(void **state)
{
    (void)state;
    const char *peer = debros_node_peer_id(nobody);
    const debros_ns ns = {.ns = "default", .peer = peer, .roles = "admin", .ttl_s = 60};
    REFUSE_ALL(debros_net, {.target = peer}, debros_status_get, debros_health_get,
               debros_peers, debros_find_peer, debros_connect, debros_disconnect,
               debros_ping, debros_identify, debros_ns_create, debros_ns_list,
               debros_invite);
    REFUSE_ALL(debros_ns, ns, debros_ns_grant, debros_ns_grant_for, debros_ns_revoke,
               debros_ns_code, debros_ns_token, debros_ns_codes, debros_ns_show,
               debros_ns_set, debros_ns_drop, debros_ns_undrop, debros_whoami,
               debros_ns_grants, debros_ns_list_dropped, debros_invite_list,
               debros_invite_cancel, debros_ns_create_in, debros_group_list,
               debros_group_move, debros_group_end, debros_ns_move,
               debros_ns_move_cancel);
    REFUSE_ALL(debros_requests, {.id = "0123456789abcdef"}, debros_requests_list,
               debros_requests_slow, debros_requests_cancel);
    REFUSE_ALL(debros_cluster, {0}, debros_cluster_survey);
    REFUSE_ALL(debros_verify, {0}, debros_cluster_verify);
    REFUSE_ALL(debros_rpc, {.member = peer}, debros_rpc_call, debros_rpc_accept,
               debros_rpc_reply);
    const uint8_t log_request[89] = {[0] = 1, [16] = 1};
    const debros_archive archive = {.request = {log_request, sizeof(log_request)}};
    REFUSE_ALL(debros_archive, archive, debros_archive_fetch);
    REFUSE_ALL(debros_metrics, {0}, debros_metrics_get);
    REFUSE_ALL(debros_cluster, {.target = peer}, debros_cluster_members,
               debros_cluster_remove, debros_cluster_force_remove,
               debros_cluster_cancel_remove, debros_cluster_can_stop,
               debros_cluster_transfer);
    REFUSE_ALL(debros_dht, {.key = "k"}, debros_dht_put, debros_dht_get,
               debros_dht_remove, debros_dht_provide, debros_dht_unprovide,
               debros_dht_providers, debros_dht_table);
}

static void seals_need_the_private_key(void **state)
{
    (void)state;
    const char *peer = debros_node_peer_id(admin);
    debros_sealed sealed = {.seal = "s", .peers = &peer, .n_peers = 1};
    debros_kv kv = {.key = {(const uint8_t *)"k", 1}, .seal = "s"};
    debros_watch watch = {.seal = "s"};
    debros_pubsub pubsub = {.pattern = "news", .seal = "s"};
    int (*const calls[])(debros_node *, debros_sealed *, debros_sealed_cb) = {
        debros_seal,      debros_open,        debros_seal_create,
        debros_seal_add,  debros_seal_remove, debros_seal_rotate,
        debros_seal_list, debros_seal_show,   debros_seal_open};
    for (size_t i = 0; i < DBR_COUNT(calls); i++) {
        assert_int_equal(calls[i](admin, &sealed, NULL), DEBROS_EACCES);
    }
    assert_int_equal(debros_kv_get(admin, &kv, NULL), DEBROS_EACCES);
    assert_int_equal(debros_kv_watch(admin, &watch, NULL), DEBROS_EACCES);
    assert_int_equal(debros_subscribe(admin, &pubsub, NULL), DEBROS_EACCES);
}

static void the_check_follows_the_roles(void **state)
{
    (void)state;
    debros_detail detail;
    debros_ns me = {0};
    assert_int_equal(debros_node_check(nobody, &detail), DEBROS_EACCES);
    assert_int_equal(debros_detail_reason(&detail), DEBROS_REASON_UNKNOWN_KEY);
    assert_int_equal(done(nobody, debros_whoami(nobody, &me, NULL), &me.base),
                     DEBROS_EACCES);
    assert_int_equal(debros_reason(&me.base), DEBROS_REASON_UNKNOWN_KEY);
    grant(nobody, "default", "publisher");
    assert_int_equal(debros_node_check(nobody, NULL), 0);
    assert_int_equal(debros_whoami(nobody, &me, NULL), 0);
    assert_int_equal(debros_wait(nobody, &me.base), 0);
    assert_string_equal(me.info->grants->roles, "publisher");
    debros_release(nobody, &me.base);
    grant(nobody, "default", NULL);
    assert_int_equal(debros_node_check(nobody, NULL), DEBROS_EACCES);
}

static void a_read_of_level_none_needs_the_role(void **state)
{
    (void)state;
    debros_statement statement = {.sql = "SELECT debros_caller()"};
    debros_sql req = {.statements = &statement, .n_statements = 1, .level = DEBROS_NONE};
    assert_int_equal(debros_sql_query_now(nobody, &req), DEBROS_EACCES);
    assert_int_equal(debros_sql_query_now(writer, &req), 0);
    const char *peer = debros_node_peer_id(writer);
    assert_memory_equal(req.results->cells->as.bytes.data, peer, strlen(peer));
    req.ns = "_system";
    assert_int_equal(debros_sql_query_now(writer, &req), DEBROS_EINVAL);
    debros_release(writer, &req.base);
}

static void counters_belong_to_their_key(void **state)
{
    (void)state;
    debros_counters counters;
    debros_statement statement = {.sql = "/*counters 0 0 0 0*/SELECT 1"};
    debros_sql req = {.statements = &statement, .n_statements = 1};
    assert_int_equal(debros_sql_exec_now(writer, &req), 0);
    debros_sql_counters(writer, &req, &counters);
    assert_int_equal(counters.flags, DEBROS_COUNTERS_KNOWN);
    debros_sql_counters(nobody, &req, &counters);
    assert_int_equal(counters.flags, 0);
    debros_release(writer, &req.base);
    debros_sql_counters(writer, &req, &counters);
    assert_int_equal(counters.flags, 0);
}

static void a_transaction_belongs_to_its_key(void **state)
{
    (void)state;
    debros_statement insert = {.sql = "INSERT INTO t VALUES(1)"};
    debros_sql req = {.statements = &insert, .n_statements = 1};
    debros_node *owners[] = {writer, node};
    for (size_t i = 0; i < DBR_COUNT(owners); i++) {
        debros_node *own = owners[i];
        debros_tx tx = 0;
        assert_int_equal(done(own, debros_tx_begin(own, &tx, 0, &req, NULL), &req.base),
                         0);
        assert_int_equal(done(own, debros_tx_run(own, tx, 0, &req, NULL), &req.base), 0);
        assert_false(debros_tx_is_open(admin, tx));
        assert_int_equal(done(admin, debros_tx_run(admin, tx, 0, &req, NULL), &req.base),
                         DEBROS_ESTATE);
        assert_int_equal(done(admin, debros_tx_commit(admin, tx, &req, NULL), &req.base),
                         DEBROS_ESTATE);
        assert_int_equal(
            done(nobody, debros_tx_commit(nobody, tx, &req, NULL), &req.base),
            DEBROS_EACCES);
        (void)done(admin, debros_tx_rollback(admin, tx, &req, NULL), &req.base);
        assert_true(debros_tx_is_open(own, tx));
        assert_int_equal(done(own, debros_tx_commit(own, tx, &req, NULL), &req.base), 0);
    }
    assert_int_equal(harness_count(writer, "SELECT count(*) FROM t"), 2);
}

static void a_feed_belongs_to_its_key(void **state)
{
    (void)state;
    const debros_event *event = NULL;
    debros_pubsub req = {.pattern = "news"};
    debros_post post = {.topic = "news"};
    debros_pubsub publish = {.posts = &post, .n_posts = 1};
    debros_node *first = handle_for('w');
    assert_int_equal(debros_subscribe(first, &req, NULL), 0);
    debros_node_destroy(first);
    assert_int_equal(debros_wait(writer, &req.base), 0);
    debros_feed feed = req.feed;
    debros_release(writer, &req.base);
    debros_close(admin, feed);
    debros_feed_close(admin, feed);
    assert_int_equal(done(admin, debros_publish(admin, &publish, NULL), &publish.base),
                     0);
    assert_int_equal(debros_next(admin, feed, &event, 0), DEBROS_ENOTFOUND);
    assert_int_equal(debros_next_ready(admin, feed, NULL, NULL), DEBROS_ENOTFOUND);
    assert_int_equal(debros_next(writer, feed, &event, -1), 0);
    assert_string_equal(event->message->author, debros_node_peer_id(admin));
    debros_feed_close(node, feed);
    assert_int_equal(debros_next(writer, feed, &event, -1), 0);
    assert_int_equal(event->type, DEBROS_EVENT_CLOSED);
}

struct endless {
    debros_sql req;
    debros_node *handle;
    int status;
};

static int n_ended;

static void on_end(debros_sql *req, int status)
{
    struct endless *read = req->base.data;
    read->status = status;
    debros_node_destroy(read->handle);
    n_ended++;
}

static void a_key_has_a_share_of_the_pending_requests(void **state)
{
    (void)state;
    static const debros_statement forever = {
        .sql = "WITH RECURSIVE c(n) AS (SELECT 1 UNION ALL SELECT 1 FROM c) "
               "SELECT count(*) FROM c"};
    struct endless reads[MAX_PENDING];
    debros_tx tx = 0;
    debros_sql step = {0};
    assert_int_equal(
        done(writer, debros_tx_begin(writer, &tx, 0, &step, NULL), &step.base), 0);
    int n = 0;
    int err = 0;
    for (; err == 0; n += err == 0) {
        reads[n] = (struct endless){
            .req = {.base.data = &reads[n], .statements = &forever, .n_statements = 1},
            .handle = handle_for('w')};
        err = debros_sql_query(reads[n].handle, &reads[n].req, on_end);
    }
    debros_node_destroy(reads[n].handle);
    assert_int_equal(err, DEBROS_EBUSY);
    assert_int_equal(debros_reason(&reads[n].req.base), DEBROS_REASON_QUOTA);
    assert_int_equal(n, 7);
    assert_int_equal(
        done(writer, debros_tx_rollback(writer, tx, &step, NULL), &step.base), 0);
    assert_true(debros_wait_for(admin, &reads[0].req.base, 0));
    assert_int_equal(debros_wait(admin, &reads[0].req.base), DEBROS_EACCES);
    debros_cancel(admin, &reads[0].req.base);
    assert_int_equal(harness_exec(admin, "DELETE FROM t WHERE 0"), 0);
    assert_int_equal(debros_dispatch(node, 0), 0);
    for (int i = 0; i < n; i++) {
        debros_cancel(i % 2 == 0 ? node : writer, &reads[i].req.base);
    }
    harness_dispatch_until(node, &n_ended, n);
    for (int i = 0; i < n; i++) {
        assert_int_equal(reads[i].status, DEBROS_ECANCELED);
    }
    assert_int_equal(harness_exec(writer, "DELETE FROM t WHERE 0"), 0);
}

static void backups_need_their_roles(void **state)
{
    (void)state;
    char path[HARNESS_PATH];
    (void)snprintf(path, sizeof(path), "%s", harness_path(&folder, "copy.db"));
    debros_backup backup = {.path = path};
    /* More keys than a tenant may send in one transaction. */
    uint8_t keys[130];
    debros_kv_op ops[sizeof(keys)];
    for (size_t i = 0; i < sizeof(keys); i++) {
        keys[i] = (uint8_t)i;
        ops[i] = (debros_kv_op){.type = DEBROS_KV_PUT, .key = {&keys[i], 1}};
    }
    for (size_t i = 0; i < sizeof(keys); i += sizeof(keys) / 2) {
        debros_kv puts = {.ops = &ops[i], .n_ops = sizeof(keys) / 2};
        assert_int_equal(done(node, debros_kv_commit(node, &puts, NULL), &puts.base), 0);
    }
    assert_int_equal(debros_backup_make(nobody, &backup, NULL), DEBROS_EACCES);
    assert_int_equal(debros_backup_make(writer, &backup, NULL), 0);
    backup.ns = "copy";
    assert_int_equal(debros_backup_restore(writer, &backup, NULL), DEBROS_EACCES);
    assert_int_equal(debros_backup_restore(admin, &backup, NULL), 0);
    backup.replace = true;
    assert_int_equal(debros_backup_make(writer, &backup, NULL), DEBROS_EACCES);
}

static void check_payer(debros_node *handle, const char *ns, const char *expected)
{
    char payer[64];
    debros_node_payer(handle, ns, payer);
    assert_string_equal(payer, expected);
}

static void a_key_pays_only_with_its_own_namespaces(void **state)
{
    (void)state;
    debros_node *both = handle_for('p');
    check_payer(both, "default", "");
    grant(both, "default", "reader");
    check_payer(both, "other", "default");
    grant(both, "*", "reader");
    check_payer(both, NULL, "default");
    check_payer(both, "default~01", "default");
    check_payer(both, "other", "*");
    check_payer(node, "default", "");
    debros_node_destroy(both);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_handle_is_not_its_member),
        cmocka_unit_test(an_unknown_key_gets_no_data),
        cmocka_unit_test(an_unknown_key_gets_nothing_about_the_cluster),
        cmocka_unit_test(seals_need_the_private_key),
        cmocka_unit_test(the_check_follows_the_roles),
        cmocka_unit_test(a_read_of_level_none_needs_the_role),
        cmocka_unit_test(counters_belong_to_their_key),
        cmocka_unit_test(a_transaction_belongs_to_its_key),
        cmocka_unit_test(a_feed_belongs_to_its_key),
        cmocka_unit_test(a_key_has_a_share_of_the_pending_requests),
        cmocka_unit_test(backups_need_their_roles),
        cmocka_unit_test(a_key_pays_only_with_its_own_namespaces),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
