/* Requests that a member makes for the key of the client. */
#include <stdio.h>

#include "base/check.h"
#include "core/request_kinds.h"
#include "frame/frame.h"
#include "group/status.h"
#include "sessions/tx/steps.h"
#include "sessions/tx/transaction.h"
#include "sim/tenant.h"

enum { LEADER, FOLLOWER, LEARNER, PLACES };

#define FEEDS_MAX 8192U
#define MANY_ROWS                                                                        \
    "WITH RECURSIVE c(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM c WHERE n < 99) "      \
    "SELECT zeroblob(100000) FROM c"

static struct fixture f;
static int at[PLACES];
static struct dbr_peer_id key; /* of the handles */
static uint64_t last_id;       /* of a feed or a transaction */
static int reason;             /* of the last request */
static int closed[FEEDS_MAX];  /* the status of each feed that has ended */
static struct {
    char author[DBR_PEER_ID_TEXT_SIZE];
    char reply_to[128];
    uint64_t session;
    uint64_t number;
} messages[16];
static size_t n_messages;
static size_t n_gaps;
static char joined[DBR_PEER_ID_TEXT_SIZE];

static void on_event(void *data, int node, const debros_event *event)
{
    (void)data;
    (void)node;
    const debros_message *message = event->message;
    if (event->type == DEBROS_EVENT_CLOSED) {
        closed[event->feed % FEEDS_MAX] = event->status;
    } else if (event->type == DEBROS_EVENT_JOIN) {
        (void)snprintf(joined, sizeof(joined), "%s", event->presence->peer);
    } else if (event->type == DEBROS_EVENT_MESSAGE && n_messages < DBR_COUNT(messages)) {
        size_t i = n_messages++;
        (void)snprintf(messages[i].author, sizeof(messages[i].author), "%s",
                       message->author);
        (void)snprintf(messages[i].reply_to, sizeof(messages[i].reply_to), "%s",
                       message->reply_to != NULL ? message->reply_to : "");
        messages[i].session = message->session;
        messages[i].number = message->number;
    }
    n_gaps += event->type == DEBROS_EVENT_GAP;
}

static struct dbr_core *core_of(int node)
{
    return f.world.nodes[node].core;
}

static int up(void **state)
{
    (void)state;
    fixture_up(&f, 6);
    tenant_wait(&f, 5000);
    at[LEADER] = fixture_leader(&f);
    for (int i = 0; i < f.client; i++) {
        struct sim_op *op = fixture_ask(&f, i, DBR_REQUEST_STATUS, "", 1000);
        enum debros_role role = op->request.node_status->role;
        at[FOLLOWER] = role == DEBROS_ROLE_FOLLOWER ? i : at[FOLLOWER];
        at[LEARNER] = role == DEBROS_ROLE_LEARNER ? i : at[LEARNER];
        sim_op_free(op);
    }
    assert_false(dbr_group_has_replica(core_of(at[LEARNER])->group));
    f.world.event = on_event;
    key = f.world.nodes[f.client].id;
    last_id = n_messages = n_gaps = 0;
    memset(closed, 0, sizeof(closed));
    return fixture_status(&f, 0, DBR_REQUEST_NS_CREATE, "shop") ||
           tenant_sql(&f, 0, DBR_REQUEST_EXEC, "shop", "CREATE TABLE t(id)");
}

static int down(void **state)
{
    (void)state;
    fixture_down(&f);
    return 0;
}

static void new_key(void)
{
    struct dbr_keypair pair;
    dbr_keypair_generate(&pair, &f.world.load_rng);
    dbr_peer_id_from_key(&key, pair.public_key);
}

/* "" revokes the roles. */
static void grant(const char *ns, const char *roles, uint32_t ttl_s)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    enum dbr_request_type type = ttl_s != 0         ? DBR_REQUEST_NS_GRANT_FOR
                                 : roles[0] != '\0' ? DBR_REQUEST_NS_GRANT
                                                    : DBR_REQUEST_NS_REVOKE;
    struct sim_op *op = tenant_op(&f, at[LEADER], type, ns);
    op->request.subject = dbr_peer_id_text(&key, id);
    op->request.ttl_s = ttl_s;
    (void)dbr_roles_parse(&op->request.rights, dbr_bytes_str(roles));
    assert_int_equal(tenant_run(&f, op), 0);
}

/* On a member, it is for `key`. Its arguments change nothing that matters. `text` is the
 * SQL, or the topic. */
static struct sim_op *make(int node, enum dbr_request_type type, const char *ns,
                           const char *text)
{
    static const debros_watch all = {0};
    static debros_post post;
    static const debros_streams streams = {.stream = "s", .consumer = "c"};
    static debros_value head[4];
    struct sim_op *op = tenant_op(&f, node, type, ns);
    struct dbr_request *r = &op->request;
    bool continues = type == DBR_REQUEST_TX_RUN || type == DBR_REQUEST_TX_COMMIT ||
                     type == DBR_REQUEST_TX_ROLLBACK;
    r->as = node != f.client ? key : (struct dbr_peer_id){0};
    r->tx = r->feed = continues ? last_id : ++last_id;
    r->tx = continues || type == DBR_REQUEST_TX_BEGIN ? r->tx : 0;
    r->key = "k";
    r->number = DBR_DROP_ERASE_IF_DUE;
    r->watch = &all;
    r->streams = &streams;
    post.topic = text;
    r->posts = &post;
    r->n_posts = 1;
    r->target = type == DBR_REQUEST_SUBSCRIBE ? text : r->target;
    if (type == DBR_REQUEST_FIND_PEER) {
        static char id[DBR_PEER_ID_TEXT_SIZE];
        r->target = dbr_peer_id_text(&f.world.nodes[at[FOLLOWER]].id, id);
    }
    op->statements[0].sql = text;
    if (type == DBR_REQUEST_STREAM_READ) {
        head[0] = dbr_sql_text("s");
        head[1] = head[2] = head[3] = dbr_sql_integer(0);
        op->statements[0] = (debros_statement){DBR_COMMAND(DBR_CMD_STREAM_READ), head, 4};
    }
    if (type == DBR_REQUEST_WATCH) {
        op->params[0] = dbr_sql_blob("a", 1);
        op->statements[0] =
            (debros_statement){DBR_COMMAND(DBR_CMD_KV_GET), op->params, 1};
    }
    return op;
}

static int finish(struct sim_op *op)
{
    int status = sim_test_run(&f.world, op, 10000);
    assert_true(op->done);
    reason = op->request.reason;
    sim_op_free(op);
    return status;
}

static int run(int node, enum dbr_request_type type, const char *ns, const char *text)
{
    return finish(make(node, type, ns, text));
}

/* Submits it, and does not wait. */
static struct sim_op *start(struct sim_op *op)
{
    op->request.deadline = f.world.now + 10000;
    dbr_list_push_back(&f.world.nodes[op->node].ops, &op->link);
    sim_act(&f.world, op->node);
    dbr_core_request(core_of(op->node), &op->request, f.world.now);
    sim_drain(&f.world, op->node);
    return op;
}

static int await(struct sim_op *op)
{
    while (!op->done) {
        tenant_wait(&f, 10);
    }
    int status = op->request.status;
    sim_op_free(op);
    return status;
}

/* ---- The same rights as a client --------------------------------------------------- */

#define WRITE  "INSERT INTO t VALUES(1)"
#define READ   "SELECT count(*) FROM t"
#define CHANGE "CREATE VIEW v AS SELECT 1; DROP VIEW v"
#define NO_KEY "needs the private key"

/* The texts with which each kind runs. A kind that a member runs for a client needs none.
 * For a new kind: give it a rule in core/handles.c, and a row here. */
static const char *const texts[DBR_REQUEST_KINDS][3] = {
    [DBR_REQUEST_EXEC] = {WRITE, CHANGE},
    [DBR_REQUEST_QUERY] = {READ},
    [DBR_REQUEST_WATCH] = {""},
    [DBR_REQUEST_STREAM] = {READ},
    [DBR_REQUEST_STREAM_READ] = {""},
    [DBR_REQUEST_STREAM_TAKE] = {""},
    [DBR_REQUEST_TX_BEGIN] = {""},
    [DBR_REQUEST_TX_RUN] = {READ, WRITE, "CREATE TABLE u(id)"},
    [DBR_REQUEST_TX_COMMIT] = {WRITE},
    [DBR_REQUEST_TX_ROLLBACK] = {WRITE},
    [DBR_REQUEST_SUBSCRIBE] = {"news", "_reply.>"},
    [DBR_REQUEST_PUBLISH] = {"news"},
    [DBR_REQUEST_ASK] = {"nobody"},
    [DBR_REQUEST_TOPICS] = {""},
    [DBR_REQUEST_PING] = {NO_KEY},
    [DBR_REQUEST_IDENTIFY] = {NO_KEY},
    [DBR_REQUEST_DHT_PUT] = {NO_KEY},
    [DBR_REQUEST_RPC_CALL] = {NO_KEY},
    [DBR_REQUEST_RPC_ACCEPT] = {NO_KEY},
    [DBR_REQUEST_RPC_REPLY] = {NO_KEY},
};

struct outcome {
    int status;
    int reason;
};

static struct outcome outcome_at(int node, enum dbr_request_type type, const char *ns,
                                 const char *text)
{
    bool ends = type == DBR_REQUEST_TX_COMMIT || type == DBR_REQUEST_TX_ROLLBACK;
    if (ends || type == DBR_REQUEST_TX_RUN) {
        assert_int_equal(run(node, DBR_REQUEST_TX_BEGIN, ns, ""), 0);
    }
    if (type == DBR_REQUEST_DHT_UNPROVIDE) {
        (void)run(node, DBR_REQUEST_DHT_PROVIDE, ns, text);
    }
    if (ends) {
        (void)run(node, DBR_REQUEST_TX_RUN, ns, text);
    }
    struct outcome outcome = {.status = run(node, type, ns, text)};
    outcome.reason = reason;
    if (type == DBR_REQUEST_TX_BEGIN || type == DBR_REQUEST_TX_RUN) {
        assert_int_equal(run(node, DBR_REQUEST_TX_ROLLBACK, ns, ""), 0);
    }
    dbr_core_close_feed(core_of(node), last_id, f.world.now);
    sim_drain(&f.world, node);
    return outcome;
}

static void compare(enum dbr_request_type type, const char *ns, const char *text,
                    const char *who)
{
    struct outcome client = {.status = DEBROS_EACCES};
    if (strcmp(text, NO_KEY) != 0) {
        client = outcome_at(f.client, type, ns, text);
    }
    for (size_t i = 0; i < PLACES; i++) {
        struct outcome handle = outcome_at(at[i], type, ns, text);
        if (handle.status != client.status || handle.reason != client.reason) {
            fail_msg("kind %d (%s) in %s, %s at place %zu: %s %d, but the client %s %d",
                     type, text, ns, who, i, debros_err_name(handle.status),
                     handle.reason, debros_err_name(client.status), client.reason);
        }
    }
}

static void compare_all(const char *ns, const char *who)
{
    for (uint32_t type = 0; type < DBR_REQUEST_KINDS; type++) {
        if (texts[type][0] == NULL && !dbr_request_kind(type)->is_remote) {
            fail_msg("the request kind %u has no row in `texts`", type);
        }
        if (texts[type][0] == NULL) {
            compare(type, ns, "", who);
        }
        for (size_t i = 0; i < DBR_COUNT(texts[0]) && texts[type][i] != NULL; i++) {
            compare(type, ns, texts[type][i], who);
        }
    }
}

static void every_kind_with_every_role(void **state)
{
    (void)state;
    static const char *const roles[] = {"reader", "publisher", "writer", "admin"};
    compare_all("shop", "the operator");
    for (size_t i = 0; i < 2 * DBR_COUNT(roles); i++) {
        bool is_all = i >= DBR_COUNT(roles);
        const char *role = roles[i % DBR_COUNT(roles)];
        tenant_become(&f, is_all ? "*" : "shop", role);
        key = f.world.nodes[f.client].id;
        compare_all("shop", role);
        if (!is_all && strcmp(role, "admin") == 0) {
            compare_all("default", role);
        }
    }
}

static void an_unknown_key_can_do_nothing(void **state)
{
    (void)state;
    for (int is_member = 0; is_member < 2; is_member++) {
        new_key();
        key = is_member ? f.world.nodes[at[LEADER]].id : key;
        for (uint32_t type = 0; type < DBR_REQUEST_KINDS; type++) {
            bool has_no_key =
                texts[type][0] != NULL && strcmp(texts[type][0], NO_KEY) == 0;
            int status = run(at[type % PLACES], type, "shop", "x");
            if (type != DBR_REQUEST_TX_ROLLBACK) {
                assert_int_equal(status, DEBROS_EACCES);
                assert_int_equal(reason, has_no_key ? 0 : DEBROS_REASON_UNKNOWN_KEY);
            }
        }
    }
}

static void a_description_in_a_transaction_needs_the_role(void **state)
{
    (void)state;
    new_key();
    grant("default", "admin", 0);
    assert_int_equal(run(at[LEADER], DBR_REQUEST_TX_BEGIN, "shop", ""), 0);
    struct sim_op *op = make(at[LEADER], DBR_REQUEST_TX_RUN, "shop", READ);
    op->request.describes = true;
    assert_int_equal(finish(op), DEBROS_EACCES);
}

static void sql_sees_the_key(void **state)
{
    (void)state;
    char id[DBR_PEER_ID_TEXT_SIZE];
    new_key();
    grant("shop", "writer", 0);
    for (size_t i = 0; i < 2 * (size_t)PLACES; i++) {
        bool writes = i % 2 == 0;
        struct sim_op *op =
            make(at[i / 2], writes ? DBR_REQUEST_EXEC : DBR_REQUEST_QUERY, "shop",
                 writes ? "INSERT INTO t VALUES(debros_caller()) RETURNING id"
                        : "SELECT debros_caller()");
        op->request.level = DEBROS_NONE;
        assert_int_equal(sim_test_run(&f.world, op, 10000), 0);
        assert_true(dbr_bytes_equal(op->request.sql->results[0].cells[0].as.bytes,
                                    dbr_bytes_str(dbr_peer_id_text(&key, id))));
        sim_op_free(op);
    }
}

/* ---- Changes of the roles ---------------------------------------------------------- */

static void a_new_role_works_at_once_and_in_order(void **state)
{
    (void)state;
    assert_int_equal(run(f.client, DBR_REQUEST_SUBSCRIBE, "shop", ">"), 0);
    for (size_t i = 0; i < PLACES; i++) {
        new_key();
        grant("shop", "writer", 0);
        struct sim_op *begin = start(make(at[i], DBR_REQUEST_TX_BEGIN, "shop", ""));
        struct sim_op *back = start(make(at[i], DBR_REQUEST_TX_ROLLBACK, "shop", ""));
        assert_int_equal(await(back), 0);
        assert_int_equal(await(begin), 0);
        assert_null(core_of(at[i])->transactions);
        grant("default", "publisher", 0);
        assert_int_equal(run(at[i], DBR_REQUEST_PUBLISH, "default", "news"), 0);
    }
}

static void a_member_that_is_behind_refuses_no_new_key(void **state)
{
    (void)state;
    tenant_wait(&f, 500);
    f.world.nodes[at[FOLLOWER]].apply_running = true; /* its next job waits */
    new_key();
    grant("shop", "writer", 0);
    assert_int_equal(run(at[FOLLOWER], DBR_REQUEST_EXEC, "shop", WRITE), DEBROS_EBUSY);
    assert_int_equal(reason, 0);
    sim_apply_done(&f.world, at[FOLLOWER]);
    assert_int_equal(run(at[FOLLOWER], DBR_REQUEST_EXEC, "shop", WRITE), 0);
}

static int read_locally(enum dbr_request_type type)
{
    struct sim_op *op = make(at[FOLLOWER], type, "shop", MANY_ROWS);
    op->request.level = DEBROS_NONE;
    return finish(op);
}

static void a_replica_that_is_behind_refuses_no_new_role(void **state)
{
    (void)state;
    new_key();
    grant("default", "reader", 0);
    tenant_wait(&f, 500);
    assert_int_equal(read_locally(DBR_REQUEST_QUERY), DEBROS_EACCES);
    f.world.nodes[at[FOLLOWER]].apply_running = true;
    grant("shop", "reader", 0);
    assert_int_equal(run(at[FOLLOWER], DBR_REQUEST_WATCH, "shop", ""), 0);
    uint64_t watch = last_id;
    tenant_wait(&f, 500);
    assert_int_equal(closed[watch], 0);
    assert_int_equal(read_locally(DBR_REQUEST_QUERY), 0);
    assert_int_equal(read_locally(DBR_REQUEST_STREAM), 0);
    tenant_wait(&f, 500);
    assert_int_equal(closed[last_id], 0);

    for (int i = 0; i < f.client; i++) {
        if (i != at[FOLLOWER]) {
            sim_crash_node(&f.world, i, false);
        }
    }
    assert_int_equal(read_locally(DBR_REQUEST_QUERY), DEBROS_EACCES);
    tenant_wait(&f, 60000);
    assert_int_equal(closed[watch], 0);
    sim_apply_done(&f.world, at[FOLLOWER]);
}

/* The gateway relies on it. */
static void after_whoami_the_member_knows_all_grants(void **state)
{
    (void)state;
    for (size_t i = 0; i < 2 * (size_t)PLACES; i++) {
        bool is_known = i % 2 == 0;
        new_key();
        grant("shop", "reader", 0);
        struct dbr_peer_id granted = key;
        key = f.world.nodes[f.client].id;
        if (!is_known) {
            new_key();
        }
        assert_int_equal(run(at[i / 2], DBR_REQUEST_WHOAMI, "", ""),
                         is_known ? 0 : DEBROS_EACCES);
        assert_true(dbr_access_admits(core_of(at[i / 2])->access, &granted));
    }
}

enum { SUBSCRIPTION, WATCH, STREAM, TRANSACTION, THINGS };

/* Nobody takes the rows of the streams, so they ask nothing more. */
static void open_all(uint64_t ids[PLACES][THINGS])
{
    for (size_t i = 0; i < PLACES; i++) {
        assert_int_equal(run(at[i], DBR_REQUEST_SUBSCRIBE, "shop", "news"), 0);
        assert_int_equal(run(at[i], DBR_REQUEST_WATCH, "shop", ""), 0);
        assert_int_equal(run(at[i], DBR_REQUEST_STREAM, "shop", MANY_ROWS), 0);
        assert_int_equal(run(at[i], DBR_REQUEST_TX_BEGIN, "shop", ""), 0);
        assert_int_equal(run(at[i], DBR_REQUEST_TX_RUN, "shop", WRITE), 0);
        for (size_t k = 0; k < THINGS; k++) {
            ids[i][k] = last_id - TRANSACTION + k;
        }
    }
}

static void all_ends_with_the_role(void **state)
{
    (void)state;
    enum { LAST_ROLE, ONE_ROLE, EXPIRY, DROP, WAYS };
    uint64_t ids[PLACES][THINGS];
    for (int way = 0; way < WAYS; way++) {
        new_key();
        if (way != LAST_ROLE) {
            grant("default", "admin", 0);
        }
        grant("shop", "writer", way == EXPIRY ? 5 : 0);
        open_all(ids);
        assert_int_equal(closed[ids[LEADER][SUBSCRIPTION]], 0);
        if (way == DROP) {
            assert_int_equal(tenant_drop(&f, 0, "shop", DBR_DROP_KEEP), 0);
        } else if (way != EXPIRY) {
            grant("shop", "", 0);
        }
        tenant_wait(&f, 7000);
        uint64_t next_id = last_id;
        for (size_t i = 0; i < PLACES; i++) {
            assert_int_equal(closed[ids[i][SUBSCRIPTION]], DEBROS_EACCES);
            /* Without a replica, the answer of the leader comes first. */
            bool is_gone = way == DROP && i == LEARNER;
            int stream = closed[ids[i][STREAM]]; /* it asks only now and then */
            assert_true(stream == DEBROS_EACCES ||
                        (is_gone && stream == DEBROS_ENOTFOUND));
            assert_int_equal(closed[ids[i][WATCH]],
                             is_gone ? DEBROS_ENOTFOUND : DEBROS_EACCES);
            last_id = ids[i][TRANSACTION];
            assert_int_equal(run(at[i], DBR_REQUEST_TX_COMMIT, "shop", ""),
                             DEBROS_EACCES);
            assert_null(core_of(at[i])->transactions);
        }
        last_id = next_id;
    }
}

static void no_commit_after_a_revocation_that_the_member_does_not_know(void **state)
{
    (void)state;
    new_key();
    grant("shop", "writer", 0);
    assert_int_equal(run(at[LEARNER], DBR_REQUEST_TX_BEGIN, "shop", ""), 0);
    assert_int_equal(run(at[LEARNER], DBR_REQUEST_TX_RUN, "shop", WRITE), 0);
    grant("shop", "", 0);
    assert_true(dbr_access_admits(core_of(at[LEARNER])->access, &key));
    assert_int_equal(run(at[LEARNER], DBR_REQUEST_TX_COMMIT, "shop", ""), DEBROS_EACCES);
}

static void without_a_leader_a_known_key_gets_local_answers(void **state)
{
    (void)state;
    int node = at[FOLLOWER];
    new_key();
    grant("shop", "reader", 0);
    tenant_wait(&f, 1000);
    for (int i = 0; i < f.client; i++) {
        if (i != node) {
            sim_crash_node(&f.world, i, false);
        }
    }
    struct sim_op *whoami = start(make(node, DBR_REQUEST_WHOAMI, "", ""));
    struct sim_op *refused = start(make(node, DBR_REQUEST_PUBLISH, "shop", "news"));
    dbr_time began = f.world.now;
    struct sim_op *read = make(node, DBR_REQUEST_QUERY, "shop", READ);
    read->request.level = DEBROS_NONE;
    assert_int_equal(finish(read), 0);
    assert_int_equal(run(node, DBR_REQUEST_STATUS, "", ""), 0);
    assert_int_equal(run(node, DBR_REQUEST_HEALTH, "", ""), 0);
    assert_int_equal(run(node, DBR_REQUEST_METRICS, "", ""), 0);
    assert_true(f.world.now - began < 1000);
    assert_int_equal(await(refused), DEBROS_EACCES);
    assert_int_equal(await(whoami), DEBROS_ETIMEDOUT);
    new_key();
    assert_int_equal(run(node, DBR_REQUEST_STATUS, "", ""), DEBROS_EACCES);
    assert_int_equal(run(node, DBR_REQUEST_WHOAMI, "", ""), DEBROS_ETIMEDOUT);
}

static void the_loss_of_the_leader_gives_no_error(void **state)
{
    (void)state;
    new_key();
    grant("shop", "writer", 0);
    sim_crash_node(&f.world, at[LEADER], false);
    struct sim_op *ops[] = {start(make(at[FOLLOWER], DBR_REQUEST_WHOAMI, "", "")),
                            start(make(at[LEARNER], DBR_REQUEST_WHOAMI, "", "")),
                            start(make(at[FOLLOWER], DBR_REQUEST_EXEC, "shop", WRITE))};
    for (size_t i = 0; i < DBR_COUNT(ops); i++) {
        assert_int_equal(await(ops[i]), 0);
    }
    assert_int_equal(run(at[LEARNER], DBR_REQUEST_EXEC, "shop", WRITE), 0);
}

/* ---- Between keys ------------------------------------------------------------------ */

static void each_key_is_an_author_with_its_own_numbers(void **state)
{
    (void)state;
    char id[DBR_PEER_ID_TEXT_SIZE];
    struct dbr_peer_id keys[3] = {0}; /* the last one is the member itself */
    for (size_t i = 0; i < 2; i++) {
        new_key();
        grant("shop", "writer", 0);
        keys[i] = key;
    }
    struct sim_op *op = make(f.client, DBR_REQUEST_SUBSCRIBE, "shop", "news");
    op->request.wish.presence = true;
    assert_int_equal(finish(op), 0);
    for (size_t i = 0; i < 9; i++) {
        key = keys[i % 3];
        assert_int_equal(run(at[LEARNER], DBR_REQUEST_PUBLISH, "shop", "news"), 0);
    }
    tenant_wait(&f, 3000);
    assert_int_equal(n_messages, 9);
    assert_int_equal(n_gaps, 0);
    keys[2] = f.world.nodes[at[LEARNER]].id;
    for (size_t i = 0; i < 9; i++) {
        assert_string_equal(messages[i].author, dbr_peer_id_text(&keys[i % 3], id));
        assert_int_equal(messages[i].number, i / 3 + 1);
        assert_int_equal(messages[i].session, messages[i % 3].session);
        assert_int_not_equal(messages[i].session, messages[(i + 1) % 3].session);
    }
    key = keys[0];
    op = make(at[FOLLOWER], DBR_REQUEST_SUBSCRIBE, "shop", "news");
    op->request.wish.member = "me";
    assert_int_equal(finish(op), 0);
    tenant_wait(&f, 1000);
    assert_string_equal(joined, dbr_peer_id_text(&key, id));
    assert_int_equal(run(at[LEADER], DBR_REQUEST_PUBLISH, DEBROS_RAW_TOPICS, "x"),
                     DEBROS_EACCES);
}

static void a_reply_comes_only_from_the_same_namespace(void **state)
{
    (void)state;
    new_key();
    grant("*", "writer", 0);
    assert_int_equal(run(at[LEADER], DBR_REQUEST_ASK, "default", "nobody"),
                     DEBROS_ENOTFOUND);
    assert_int_equal(run(f.client, DBR_REQUEST_SUBSCRIBE, "shop", "price"), 0);
    struct sim_op *ask = start(make(at[LEADER], DBR_REQUEST_ASK, "shop", "price"));
    tenant_wait(&f, 1000);
    assert_int_equal(run(f.client, DBR_REQUEST_PUBLISH, "default", messages[0].reply_to),
                     0);
    tenant_wait(&f, 1000);
    assert_false(ask->done);
    assert_int_equal(run(f.client, DBR_REQUEST_PUBLISH, "shop", messages[0].reply_to), 0);
    tenant_wait(&f, 1000);
    dbr_event_destroy(ask->request.reply);
    ask->request.reply = NULL;
    assert_int_equal(await(ask), 0);
}

static void a_full_subscription_stops_no_other_key(void **state)
{
    (void)state;
    new_key();
    grant("shop", "writer", 0);
    struct sim_op *op = make(at[LEADER], DBR_REQUEST_SUBSCRIBE, "shop", "news");
    op->request.wish = (struct dbr_pubsub_wish){.block_events = 1, .block_size = 1};
    assert_int_equal(finish(op), 0);
    key = (struct dbr_peer_id){0};
    for (int i = 0; i < 3; i++) {
        assert_int_equal(run(at[LEADER], DBR_REQUEST_PUBLISH, "shop", "news"), 0);
    }
}

static void a_key_gets_half_of_what_the_member_has(void **state)
{
    (void)state;
    static const struct {
        enum dbr_request_type type;
        int status;
        int half;
    } pools[] = {{DBR_REQUEST_TX_BEGIN, DEBROS_EBUSY, 2048},
                 {DBR_REQUEST_SUBSCRIBE, DEBROS_ELIMIT, 8192}};
    for (size_t i = 0; i < DBR_COUNT(pools); i++) {
        int status = 0;
        int n = -1;
        new_key();
        grant("shop", "reader", 0);
        for (; status == 0; n++) {
            status = run(at[LEADER], pools[i].type, "shop", "news");
        }
        assert_int_equal(status, pools[i].status);
        assert_int_equal(reason, DEBROS_REASON_QUOTA);
        assert_int_equal(n, pools[i].half);
        key = f.world.nodes[f.client].id;
        assert_int_equal(run(at[LEADER], pools[i].type, "shop", "news"), 0);
    }
}

static int run_large_read(void)
{
    static const uint8_t large[100000];
    assert_int_equal(run(at[LEADER], DBR_REQUEST_TX_BEGIN, "shop", ""), 0);
    struct sim_op *op = make(at[LEADER], DBR_REQUEST_TX_RUN, "shop", "SELECT length(?)");
    op->params[0] = dbr_sql_blob(large, sizeof(large));
    op->statements[0].params = op->params;
    op->statements[0].n_params = 1;
    return finish(op);
}

static void a_key_gets_half_of_the_memory_for_transactions(void **state)
{
    (void)state;
    new_key();
    grant("shop", "reader", 0);
    assert_int_equal(run_large_read(), 0);
    core_of(at[LEADER])->transactions->history.size = DBR_HANDLE_HISTORIES_SIZE / 2;
    assert_int_equal(run_large_read(), DEBROS_EBUSY);
    assert_int_equal(reason, DEBROS_REASON_QUOTA);
    assert_int_equal(run(at[LEADER], DBR_REQUEST_TX_RUN, "shop", READ), 0);
    key = f.world.nodes[f.client].id;
    assert_int_equal(run_large_read(), 0);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, up, down)
    const struct CMUnitTest tests[] = {
        TEST(every_kind_with_every_role),
        TEST(an_unknown_key_can_do_nothing),
        TEST(a_description_in_a_transaction_needs_the_role),
        TEST(sql_sees_the_key),
        TEST(a_new_role_works_at_once_and_in_order),
        TEST(a_member_that_is_behind_refuses_no_new_key),
        TEST(a_replica_that_is_behind_refuses_no_new_role),
        TEST(after_whoami_the_member_knows_all_grants),
        TEST(all_ends_with_the_role),
        TEST(no_commit_after_a_revocation_that_the_member_does_not_know),
        TEST(without_a_leader_a_known_key_gets_local_answers),
        TEST(the_loss_of_the_leader_gives_no_error),
        TEST(each_key_is_an_author_with_its_own_numbers),
        TEST(a_reply_comes_only_from_the_same_namespace),
        TEST(a_full_subscription_stops_no_other_key),
        TEST(a_key_gets_half_of_what_the_member_has),
        TEST(a_key_gets_half_of_the_memory_for_transactions),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
