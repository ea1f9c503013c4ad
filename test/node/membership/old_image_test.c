/* The founder goes back to an image from the time when it was the only voter. */
#include "membership/old_image.h"

#include "groups.h"
#include "seeds.h"
#include "tls/tls.h"

#define FOUND_MS 15000 /* the longest pause between two dials, and a connection */

static struct fixture f;
static struct sim_world *const w = &f.world;
static struct dbr_rng dice;

static uint64_t below(uint64_t n)
{
    return dbr_rng_below(&dice, n);
}

static int insert(int node)
{
    return fixture_status(&f, node, DBR_REQUEST_EXEC, "INSERT INTO u VALUES(1)");
}

static void begin(uint64_t seed, int members)
{
    const struct sim_config config = {.seed = seed,
                                      .n_nodes = members,
                                      .n_late = members - 1,
                                      .quic = seed % 5 == 0 && dbr_tls_has_quic(),
                                      .verbose = getenv("SIM_VERBOSE") != NULL};
    f = (struct fixture){.client = members};
    dbr_rng_seed(&dice, seed);
    sim_init(w, &config, &f.result);
    sim_bring_up(w);
    assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_EXEC, "CREATE TABLE u(x)"), 0);
}

static void join(int node)
{
    struct sim_op *op = fixture_ask(&f, 0, DBR_REQUEST_INVITE, NULL, 10000);
    assert_int_equal(op->request.status, 0);
    free(w->nodes[node].invite);
    w->nodes[node].invite = strdup(op->request.text);
    sim_op_free(op);
    sim_start_node(w, node);
}

static bool is_sole_voter(void)
{
    struct dbr_consensus_status status;
    size_t voters = 0;
    dbr_group_raft_status(groups_at(&f, 0, 0), &status);
    for (size_t i = 0; i < status.n_servers; i++) {
        voters += status.servers[i].role == DBR_SERVER_VOTER;
    }
    return voters == 1;
}

/* Returns the image. A late one knows the second member, which does not vote yet. */
static struct sim_disk *grow(bool is_late)
{
    struct sim_disk *image = sim_disk_clone(w->nodes[0].disk, 1);
    join(1);
    for (int i = 0; is_late && i < 1000 && is_sole_voter(); i++) {
        sim_disk_destroy(image);
        image = sim_disk_clone(w->nodes[0].disk, 1);
        groups_pass(&f, 1 + below(20));
    }
    for (int i = 2; i < f.client; i++) {
        groups_pass(&f, 1000);
        join(i);
    }
    groups_pass(&f, 8000);
    assert_false(is_sole_voter());
    return image;
}

static void restart(int node)
{
    sim_crash_node(w, node, false);
    sim_start_node(w, node);
}

static void go_back(struct sim_disk *image)
{
    sim_crash_node(w, 0, false);
    sim_disk_destroy(w->nodes[0].disk);
    w->nodes[0].disk = image;
    w->nodes[0].is_apart = true;
}

static bool is_called_a_copy(void)
{
    struct sim_op *op = fixture_ask(&f, 0, DBR_REQUEST_HEALTH, "", 1000);
    const debros_health *health = op->request.health;
    bool tells = false;
    for (size_t i = 0; i < health->n_checks; i++) {
        tells |= strcmp(health->checks[i].name, "copies") == 0 &&
                 health->checks[i].state == DEBROS_UNHEALTHY &&
                 strstr(health->checks[i].reason, "old copy") != NULL;
    }
    sim_op_free(op);
    return tells;
}

static void expect_retired(void)
{
    for (int ms = 0; !is_called_a_copy(); ms += 500) {
        assert_true(ms < FOUND_MS);
        groups_pass(&f, 500);
    }
    struct dbr_consensus_status before;
    struct dbr_consensus_status after;
    dbr_group_raft_status(groups_at(&f, 0, 0), &before);
    groups_pass(&f, 3000);
    dbr_group_raft_status(groups_at(&f, 0, 0), &after);
    assert_true(after.leader != 0 || after.last_index == before.last_index);
    DBR_FOREACH_GROUP(group, w->nodes[0].core)
    {
        assert_false(dbr_group_leads(group));
    }
}

static void run_seed(uint64_t seed)
{
    begin(seed, 2 + (int)(seed % 3));
    assert_int_equal(groups_create(&f, 0, 1, 10, true), 0);
    groups_pass(&f, 500);
    struct sim_disk *image = grow(below(2) == 0);
    for (int i = 0; i < 10; i++) {
        assert_int_equal(insert(0), 0);
    }
    restart((int)below((uint64_t)f.client));
    groups_pass(&f, 8000);
    assert_false(is_called_a_copy());
    go_back(image);
    groups_pass(&f, below(2) * below(20000));
    bool is_cut_off = seed % 2 == 0; /* until its log is the longer one */
    w->group[0] = is_cut_off;
    sim_start_node(w, 0);
    groups_pass(&f, 200); /* both groups have a `default`, and group 0 must open it */
    for (int i = 0; is_cut_off && i < 60; i++) {
        assert_int_equal(insert(0), 0);
    }
    w->group[0] = 0;
    expect_retired();
    restart(0);
    expect_retired();
    if (f.client > 2) {
        assert_int_equal(fixture_number(&f, 1, "SELECT count(*) FROM u"), 10);
        assert_int_equal(fixture_number(&f, f.client, "SELECT count(*) FROM u"), 10);
    } else {
        assert_int_not_equal(insert(0), 0);
    }
    fixture_down(&f);
}

static void an_image_of_a_sole_voter_leads_no_more(void **state)
{
    (void)state;
    seeds_run(run_seed, 12);
}

static void an_image_leads_if_the_others_are_stopped(void **state)
{
    (void)state;
    begin(1, 2);
    go_back(grow(false));
    sim_start_node(w, 0);
    expect_retired();
    sim_crash_node(w, 1, false);
    restart(0);
    assert_int_equal(insert(0), 0);
    fixture_down(&f);
}

/* The removed member has not heard of its removal, and shows its stamp. */
static void a_cluster_that_has_shrunk_is_no_image(void **state)
{
    (void)state;
    char id[DBR_PEER_ID_TEXT_SIZE];
    begin(1, 3);
    sim_disk_destroy(grow(false));
    w->group[2] = 1;
    for (int i = 2; i > 0; i--) {
        dbr_peer_id_text(&w->nodes[i].id, id);
        assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_REMOVE, id), 0);
        groups_pass(&f, 5000);
    }
    assert_true(is_sole_voter() && w->nodes[2].core->old_image->len > 0);
    w->group[2] = 0;
    for (int i = 0; i < 2; i++) {
        groups_pass(&f, FOUND_MS);
        assert_int_equal(insert(0), 0);
        restart(0);
    }
    fixture_down(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_image_of_a_sole_voter_leads_no_more),
        cmocka_unit_test(an_image_leads_if_the_others_are_stopped),
        cmocka_unit_test(a_cluster_that_has_shrunk_is_no_image),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
