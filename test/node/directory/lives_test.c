/* One name has many lives: with and without partitions, in any group, moved, dropped and
 * erased. Each seed is a random story. No life may see anything of an earlier one: no
 * data, no role, and no time to live. */
#include "requests/partitioned.h"

#include "base/rng.h"
#include "sim/groups_cluster.h"
#include "store/internal.h"

enum { STEPS = 40, KEYS = 12, MAX_PARTITIONS = 4, PAD = 100000, SEEDS = 16 };
enum { TTL_MS = 1500, LATE_MS = 70000 };
enum { N_DATABASES = MAX_PARTITIONS + 1 }; /* the last one has the tables */

static struct {
    struct dbr_rng rng;
    enum { FREE, LISTED, DROPPED } state;
    uint32_t partitions;
    char value; /* of all keys and of the row */
    uint32_t groups[N_DATABASES];
    uint64_t indexes[N_DATABASES]; /* of the last writes, if later ones must be higher */
    struct dbr_peer_id writers[2]; /* of this life, and of the one before it */
    dbr_time put_at;               /* of the key that expires; 0: it has ended */
} story;

static uint32_t pick(uint32_t n)
{
    return (uint32_t)dbr_rng_below(&story.rng, n);
}

static int any_node(void)
{
    return (int)pick((uint32_t)f.client + 1);
}

static const char *name_of(uint32_t database)
{
    static char name[DBR_PARTITION_NAME_SIZE];
    return database == MAX_PARTITIONS
               ? "kv"
               : dbr_partition_name(name, dbr_bytes_str("kv"), database);
}

static bool is_used(uint32_t database)
{
    return story.state != FREE &&
           (database < story.partitions || database == MAX_PARTITIONS);
}

/* The first cell of the answer, or the error. */
static int64_t ask(const char *sql)
{
    struct sim_op *op = kv_op(any_node(), DBR_REQUEST_QUERY);
    op->statements[0].sql = sql;
    int status = sim_test_run(&f.world, op, 10000);
    int64_t n = status == 0 ? op->request.sql->results->cells->as.integer : status;
    sim_op_free(op);
    return n;
}

static void write_to(uint32_t database, struct sim_op *op)
{
    assert_int_equal(sim_test_run(&f.world, op, 10000), 0);
    assert_true(op->request.sql->index > story.indexes[database]);
    story.indexes[database] = op->request.sql->index;
    sim_op_free(op);
}

static void exec(const char *sql)
{
    struct sim_op *op = kv_op(any_node(), DBR_REQUEST_EXEC);
    op->statements[0].sql = sql;
    write_to(MAX_PARTITIONS, op);
}

/* Each database gets larger than PAD. */
static void fill(void)
{
    static char value[PAD + 1];
    char sql[100];
    bool is_large[N_DATABASES] = {0};
    story.value = (char)(story.value < 'a' || story.value == 'z' ? 'a' : story.value + 1);
    memset(value, story.value, PAD);
    for (int i = 0; i < KEYS; i++) {
        uint32_t database =
            story.partitions == 0
                ? MAX_PARTITIONS
                : dbr_partition_of(dbr_bytes_str(key_of(i)), story.partitions);
        const char *text = is_large[database] ? value + PAD - 1 : value;
        write_to(database, put_op(any_node(), key_of(i), text));
        is_large[database] = true;
    }
    (void)snprintf(sql, sizeof(sql), "CREATE TABLE t AS SELECT %d AS v, zeroblob(%d)",
                   story.value, PAD);
    exec(sql);
}

/* With a role in "default", the key stays a tenant. */
static void add_writer(void)
{
    struct dbr_keypair pair;
    char text[DBR_PEER_ID_TEXT_SIZE];
    story.writers[1] = story.writers[0];
    dbr_keypair_generate(&pair, &story.rng);
    dbr_peer_id_from_key(&story.writers[0], pair.public_key);
    for (int i = 0; i < 2; i++) {
        struct sim_op *op =
            tenant_op(&f, any_node(), DBR_REQUEST_NS_GRANT, i == 0 ? "default" : "kv");
        op->request.subject = dbr_peer_id_text(&story.writers[0], text);
        op->request.rights = DBR_RIGHTS_ALL;
        assert_int_equal(tenant_run(&f, op), 0);
    }
    groups_pass(&f, 200);
}

static int write_as(const struct dbr_peer_id *key)
{
    struct sim_op *op = kv_op((int)pick((uint32_t)f.client), DBR_REQUEST_EXEC);
    op->request.as = *key;
    return tenant_run(
        &f, keys_command(op, DBR_CMD_KV_DELETE, key_of((int)pick(99) + KEYS), 1));
}

/* The next step meets a key that expires. Another life can store it for ever. */
static void put_for_a_time(void)
{
    struct sim_op *op = put_op(any_node(), key_of(0), (char[]){story.value, '\0'});
    op->params[2] = dbr_sql_integer(TTL_MS);
    story.put_at = f.world.now;
    assert_int_equal(tenant_run(&f, keys_command(op, DBR_CMD_KV_PUT_TTL, key_of(0), 3)),
                     0);
}

static void await_its_end(void)
{
    dbr_time end = f.world.now + LATE_MS;
    int value;
    while ((value = kv_get_in(any_node(), "kv", key_of(0))) != 0) {
        assert_int_equal(value, story.value);
        assert_true(f.world.now < end);
        groups_pass(&f, 200);
    }
    assert_true(f.world.now >= story.put_at + TTL_MS);
    assert_int_equal(kv_put(any_node(), key_of(0), (char[]){story.value, '\0'}), 0);
    story.put_at = 0;
}

static void create(void)
{
    static const uint64_t groups[] = {DEBROS_ANY_GROUP, DEBROS_ANY_GROUP, 0, 1, 2, 3,
                                      DEBROS_NEW_GROUP};
    struct sim_op *op = create_op(any_node(), "kv", groups[pick(DBR_COUNT(groups))]);
    story.partitions = op->request.partitions = pick(3) * MAX_PARTITIONS / 2;
    int status = tenant_run(&f, op);
    if (status == DEBROS_ESTATE || status == DEBROS_ENOTFOUND) {
        return; /* the name belongs to another group, or there is no such group */
    }
    assert_int_equal(status, 0);
    story.state = LISTED;
    assert_int_equal(ask("SELECT count(*) FROM sqlite_schema WHERE name = 't'"), 0);
    assert_int_equal(kv_count(any_node()), 0);
    fill();
    add_writer();
    story.put_at = 0;
}

/* Only a name of group 0 can get another group, and lower numbers. */
static void erase(void)
{
    for (uint32_t i = 0; i < N_DATABASES; i++) {
        if (is_used(i) && story.groups[i] == 0) {
            story.indexes[i] = 0;
        }
    }
    assert_int_equal(tenant_drop(&f, any_node(), "kv", DBR_DROP_ERASE), 0);
    story.state = FREE;
}

static void move(void)
{
    uint32_t database = pick(N_DATABASES);
    struct sim_op *op = tenant_op(&f, any_node(), DBR_REQUEST_NS_MOVE, "");
    op->request.subject = name_of(is_used(database) ? database : MAX_PARTITIONS);
    int status = sim_test_run(&f.world, op, 60000);
    assert_true(status == 0 || status == DEBROS_ESTATE); /* it is alone in its group */
    sim_op_free(op);
}

static void end_a_group(void)
{
    struct sim_op *op = tenant_op(&f, any_node(), DBR_REQUEST_GROUP_END, "");
    bool forgets = pick(2) == 0;
    op->request.number = 1 + pick(6);
    op->request.want = forgets;
    bool has_ended = tenant_run(&f, op) == 0;
    for (uint32_t i = 0; has_ended && forgets && i < N_DATABASES; i++) {
        story.indexes[i] = is_used(i) ? story.indexes[i] : 0;
    }
}

static void step(void)
{
    uint32_t dice = pick(10);
    if (story.state == LISTED && pick(2) == 0) {
        put_for_a_time();
    }
    if (dice == 0) {
        end_a_group();
    } else if (story.state == FREE) {
        create();
    } else if (dice < 6) {
        erase();
    } else if (story.state == DROPPED) {
        assert_int_equal(tenant_run(&f, kv_op(any_node(), DBR_REQUEST_NS_UNDROP)), 0);
        story.state = LISTED;
    } else if (dice < 8) {
        move();
    } else {
        assert_int_equal(tenant_drop(&f, any_node(), "kv", DBR_DROP_KEEP), 0);
        story.state = DROPPED;
    }
}

static uint64_t size_of(const struct dbr_namespace *ns)
{
    uint32_t n_pages = 0;
    if (ns != NULL && ns->db != NULL) {
        (void)dbr_pages_count(dbr_pages_of(ns->db), DBR_PAGES_COMMITTED, &n_pages);
    }
    return (uint64_t)n_pages * DBR_PAGE_SIZE;
}

/* Whether a replica has data of a database that is erased, or is in another group. */
static bool has_leftovers(int node)
{
    const struct dbr_core *core = f.world.nodes[node].core;
    for (const struct dbr_group *group = core->group; group != NULL;
         group = dbr_groups_next(core, group)) {
        struct dbr_store *store = sim_replica_store(&f.world, node, dbr_group_id(group));
        for (uint32_t i = 0; store != NULL && i < N_DATABASES; i++) {
            bool is_own = is_used(i) && story.groups[i] == dbr_group_id(group);
            if (!is_own && size_of(dbr_namespace_find(store, name_of(i))) > PAD) {
                return true;
            }
        }
    }
    return false;
}

static void check(void)
{
    if (story.state == LISTED) {
        for (uint32_t i = 0; i < N_DATABASES; i++) {
            story.groups[i] = sim_group_of(&f.world, name_of(i));
        }
        if (story.put_at != 0) {
            await_its_end();
        }
        assert_int_equal(write_as(&story.writers[0]), 0);
        assert_true(dbr_peer_id_is_none(&story.writers[1]) ||
                    write_as(&story.writers[1]) == DEBROS_EACCES);
        assert_int_equal(ask("SELECT v FROM t"), story.value);
        assert_int_equal(kv_count(any_node()), KEYS);
        assert_int_equal(kv_get_in(any_node(), "kv", key_of((int)pick(KEYS))),
                         story.value);
    } else {
        assert_int_equal(kv_count(any_node()), DEBROS_ENOTFOUND);
    }
    for (int node = 0; node < f.client; node++) {
        for (int i = 0; has_leftovers(node); i++) {
            assert_true(i < 200);
            groups_pass(&f, 100);
        }
    }
}

static void no_life_sees_an_earlier_one(void **state)
{
    uint64_t first = test_first_seed();
    for (uint64_t seed = first; seed < first + SEEDS; seed += test_stride(16)) {
        print_message("DEBROS_FIRST_SEED=%llu\n", (unsigned long long)seed);
        memset(&story, 0, sizeof(story));
        dbr_rng_seed(&story.rng, seed);
        assert_int_equal(shop_up(state), 0);
        assert_int_equal(create_in(f.client, "other", DEBROS_NEW_GROUP), 0);
        for (int i = 0; i < STEPS; i++) {
            step();
            check();
        }
        shop_down(state);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(no_life_sees_an_earlier_one)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
