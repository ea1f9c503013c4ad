/* Whole members whose files are damaged or lost while they are down. */
#include "group/repair.h"

#include <stdio.h>

#include "fixture.h"

#include "consensus/faults.h"
#include "files/subfolder.h"
#include "frame/frame.h"
#include "frame/groups.h"
#include "group/internal.h"
#include "groups_cluster.h"
#include "runtime/replicas/folders.h"
#include "sample.h"

#define ROWS 12
#define FILL                                                                             \
    "CREATE TABLE big AS WITH RECURSIVE c(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM "  \
    "c WHERE i < 12) SELECT 'row-' || i || '!' AS k, 2 AS v, zeroblob(3900) AS b FROM c"
#define SCAN "SELECT count(*) FROM big WHERE length(hex(b)) = 7800"

static const char *const names[] = {"a", "b", "c"};

static struct fixture f;
static uint32_t group_id; /* of the namespace "a" */
static char folders[5][DBR_PATH_MAX];
static char detail[600]; /* of the last request */
static int n_warnings;
static int n_repairs;

static void count_line(void *data, const debros_log_record *record, const char *site)
{
    (void)site;
    n_warnings += record->level == DEBROS_LOG_WARN || record->level == DEBROS_LOG_ERROR;
    n_repairs += strstr(record->message, "page of the namespace a from 12D") != NULL;
    sim_trace(data, "log %s: %s", record->module, record->message);
}

/* Only group 0, and then a group above it. */
static int n_layouts(void)
{
    return test_is_brief() ? 1 : 2;
}

static void pass(dbr_time ms)
{
    sim_step_until(&f.world, f.world.now + ms);
    assert_string_equal(f.result.why, "");
}

static struct dbr_group *group_at(int node)
{
    assert_non_null(f.world.nodes[node].core);
    return dbr_groups_find(f.world.nodes[node].core, group_id);
}

static int leader(void)
{
    return sim_group_leader(&f.world, group_id);
}

static uint64_t term(void)
{
    struct dbr_consensus_status status;
    dbr_group_raft_status(group_at(0), &status);
    return status.term;
}

/* A query reads the node's own replica, and must find all rows. */
static int ask(int node, enum dbr_request_type type, const char *ns, const char *sql)
{
    struct sim_op *op = sim_ns_op(&f.world, node, type, ns);
    op->statements[0].sql = sql;
    op->request.level = DEBROS_NONE;
    int status = sim_test_run(&f.world, op, 20000);
    const char *text = op->request.sql != NULL ? op->request.sql->detail : NULL;
    (void)snprintf(detail, sizeof(detail), "%s", text != NULL ? text : "");
    if (status == 0 && type == DBR_REQUEST_QUERY) {
        assert_int_equal(op->request.sql->results[0].cells[0].as.integer, ROWS);
    }
    sim_op_free(op);
    return status;
}

static int scan(int node, const char *ns)
{
    return ask(node, DBR_REQUEST_QUERY, ns, SCAN);
}

static int update(int node, const char *ns)
{
    return ask(node, DBR_REQUEST_EXEC, ns, "UPDATE big SET v = v + 1");
}

/* Else the log would make the lost files anew. */
static void forget_log(void)
{
    uint64_t index = dbr_group_applied(group_at(leader()));
    for (int i = 0; i < 5000 && index != 0; i++) {
        bool has_all = true;
        assert_int_equal(ask(0, DBR_REQUEST_EXEC, group_id == 0 ? "default" : "a",
                             "CREATE TABLE IF NOT EXISTS filler(x)"),
                         0);
        for (int node = 0; node < f.client; node++) {
            struct dbr_consensus_status status;
            dbr_group_raft_status(group_at(node), &status);
            has_all = has_all && status.snapshot_index > index;
        }
        index = has_all ? 0 : index;
    }
    assert_int_equal(index, 0);
    pass(1000);
}

static void up(int members, bool has_groups)
{
    fixture_up(&f, members);
    f.world.logger.sink = count_line;
    if (has_groups) {
        sim_set_for_all(&f.world, "groups", 1);
    }
    for (size_t i = 0; i < (has_groups ? 1 : DBR_COUNT(names)); i++) {
        sim_op_must(&f.world, sim_ns_op(&f.world, 0, DBR_REQUEST_NS_CREATE, names[i]));
        assert_int_equal(ask(0, DBR_REQUEST_EXEC, names[i], FILL), 0);
    }
    group_id = 0;
    if (has_groups) {
        sim_settle(&f.world, 120000);
        forget_log();
    }
    group_id = sim_group_of(&f.world, "a");
    assert_int_equal(group_id != 0, has_groups);
    memset(folders, 0, sizeof(folders));
    for (int i = 0; has_groups && i < members; i++) {
        dbr_replica_folder_path(folders[i], group_id, dbr_group_server(group_at(i)));
    }
    forget_log();
    n_repairs = 0;
}

/* ---- Faults ------------------------------------------------------------------------ */

static void stop(int node)
{
    sim_close_node(&f.world, node);
    f.world.nodes[node].has_bad_disk = f.world.nodes[node].may_lack_pages = true;
}

static const char *path_of(int node, const char *ns, const char *ending)
{
    static char path[2 * DBR_PATH_MAX];
    (void)snprintf(path, sizeof(path), "%.100s%sdb/%s%s", folders[node],
                   folders[node][0] != '\0' ? "/" : "", ns, ending);
    return path;
}

/* The last page with this text. */
static void damage(int node, const char *ns, const char *text)
{
    size_t len = 0;
    uint8_t *data =
        sim_disk_data(f.world.nodes[node].disk, path_of(node, ns, ".db"), &len);
    assert_non_null(data);
    for (size_t at = len - strlen(text); at > 0; at--) {
        if (memcmp(data + at, text, strlen(text)) == 0) {
            data[at] ^= 1;
            return;
        }
    }
    fail();
}

static void lose(int node, const char *ns)
{
    struct dbr_fs *fs = sim_disk_fs(f.world.nodes[node].disk);
    assert_int_equal(fs->ops->remove(fs, path_of(node, ns, ".db")), 0);
    (void)fs->ops->remove(fs, path_of(node, ns, ".db-wal"));
    (void)fs->ops->remove(fs, path_of(node, ns, ".checksums"));
}

static void stop_all(void)
{
    for (int i = 0; i < f.client; i++) {
        stop(i);
    }
}

static void start_all(dbr_time ms)
{
    for (int i = 0; i < f.client; i++) {
        if (f.world.nodes[i].core == NULL) {
            sim_start_node(&f.world, i);
        }
    }
    pass(ms);
}

/* ---- What must hold ---------------------------------------------------------------- */

static void assert_faults(uint32_t faults)
{
    for (int i = 0; i < f.client; i++) {
        const struct dbr_group *group = group_at(i);
        assert_int_equal(dbr_faults_of(group->consensus, group->server), faults);
        assert_int_equal(group->repair.has_no_source, faults != 0);
    }
}

static void end_healed(void)
{
    assert_faults(0);
    for (int i = 0; i < f.client; i++) {
        assert_int_equal(update(i, "a"), 0);
        assert_int_equal(scan(i, "a"), 0);
        assert_true(dbr_group_has_replica(group_at(i)));
        assert_true(dbr_group_access(group_at(i))->is_current);
        assert_int_equal(group_at(i)->feature_level.used, DBR_FEATURE_KNOWN);
    }
    pass(1500);
    assert_faults(0);
    fixture_down(&f);
}

static void assert_no_snapshot(void)
{
    for (int i = 0; i < f.client; i++) {
        assert_int_equal(group_at(i)->stats.snapshots_received, 0);
        assert_int_equal(group_at(i)->stats.snapshots_sent, 0);
    }
}

/* Only "a" is refused. The leader stays, followers apply, and the logs are quiet. */
static void assert_calm(void)
{
    uint64_t before = term();
    n_warnings = 0;
    for (int second = 0; second < 40; second++) {
        assert_int_equal(update(second % f.client, "b"), 0);
        uint64_t applied = dbr_group_applied(group_at(leader()));
        pass(1000);
        for (int i = 0; i < f.client; i++) {
            assert_true(dbr_group_applied(group_at(i)) >= applied);
        }
    }
    assert_int_equal(scan(0, "a"), DEBROS_EIO);
    assert_non_null(strstr(detail, "db/a.db"));
    assert_non_null(strstr(detail, "debros ns drop a --now"));
    assert_non_null(strstr(detail, "members: 12D"));
    assert_int_equal(term(), before);
    assert_in_range(n_warnings, 0, 12);
}

static void change(enum dbr_request_type type, const char *subject, uint64_t number)
{
    struct sim_op *op = sim_ns_op(&f.world, 0, type, "a");
    op->request.subject = subject;
    op->request.number = number;
    sim_op_must(&f.world, op);
}

static void end_by_dropping(void)
{
    change(DBR_REQUEST_NS_DROP, "", DBR_DROP_ERASE);
    pass(8000); /* the files are cut, and the next round finds no damaged page */
    assert_faults(0);
    fixture_down(&f);
}

/* ---- Pages ------------------------------------------------------------------------- */

static void each_member_has_another_damaged_page(void **state)
{
    static const char *const rows[] = {"row-3!", "row-6!", "row-9!"};
    (void)state;
    for (int has_groups = 0; has_groups < n_layouts(); has_groups++) {
        up(3, has_groups);
        stop_all();
        for (int i = 0; i < 3; i++) {
            damage(i, "a", rows[i]);
        }
        start_all(5000);
        for (int i = 0; i < 3; i++) {
            assert_int_equal(scan(i, "a"), 0);
        }
        pass(1000);
        assert_int_equal(n_repairs, 3);
        assert_no_snapshot();
        end_healed();
    }
}

/* The leader has replaced the pages when the followers find theirs damaged. */
static void a_write_meets_a_damaged_page_at_each_member(void **state)
{
    (void)state;
    up(3, false);
    stop_all();
    damage(0, "a", "row-3!");
    damage(1, "a", "row-6!");
    damage(2, "a", "row-9!");
    start_all(5000);
    assert_int_equal(update(0, "a"), 0);
    pass(10000);
    end_healed();
}

static void a_standby_that_comes_back_has_the_only_good_page(void **state)
{
    (void)state;
    struct dbr_consensus_status status;
    int standby = -1;
    up(4, false);
    dbr_group_raft_status(group_at(0), &status);
    for (int i = 0; i < 4; i++) {
        bool votes =
            dbr_group_find(&status, group_at(i)->server)->role == DBR_SERVER_VOTER;
        standby = votes ? standby : i;
    }
    stop_all();
    for (int i = 1; i < 4; i++) {
        damage((standby + i) % 4, "a", "row-6!");
        sim_start_node(&f.world, (standby + i) % 4);
    }
    pass(3000);
    assert_int_equal(scan((standby + 1) % 4, "a"), DEBROS_EIO);
    assert_non_null(strstr(detail, "start the members that are away"));
    start_all(3000);
    assert_int_equal(n_repairs, 3);
    end_healed();
}

static size_t count_obstacles(int node, int stops)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    struct sim_op *op =
        fixture_ask(&f, node, DBR_REQUEST_CAN_STOP,
                    dbr_peer_id_text(&f.world.nodes[stops].id, id), 10000);
    assert_int_equal(op->request.status, 0);
    size_t n = op->request.n_obstacles;
    sim_op_free(op);
    return n;
}

/* Its connections still look open, until their pings fail. */
static void no_advice_gives_up_a_good_copy_that_is_cut_off(void **state)
{
    (void)state;
    for (int form = 0; form < 6; form++) {
        int good = form % 3;
        up(3, false);
        stop_all();
        for (int i = 1; i <= 2; i++) {
            if (form < 3) {
                damage((good + i) % 3, "a", "row-6!");
            } else {
                lose((good + i) % 3, "a");
            }
        }
        start_all(form < 3 ? 3000 : 100);
        f.world.group[good] = 1;
        bool is_hopeless = false;
        for (int i = 0; i < 200; i++) {
            int node = (good + 1 + i % 2) % 3;
            if (i < 2) {
                (void)scan(node, "a");
            }
            if (i == 100) {
                assert_int_equal(count_obstacles(node, good), 1);
            }
            f.world.group[good] = i < 150;
            pass(250);
            is_hopeless = is_hopeless || group_at(node)->repair.is_hopeless;
            assert_null(strstr(group_at(node)->repair.advice, "ns drop"));
        }
        assert_true(is_hopeless);
        end_healed();
    }
}

static void a_leader_that_gets_no_page_hands_over(void **state)
{
    (void)state;
    up(3, false);
    stop(0);
    damage(0, "a", "row-6!");
    start_all(5000);
    int first = leader();
    (void)dbr_group_transfer(group_at(first), group_at(0)->server, f.world.now);
    sim_drain(&f.world, first);
    pass(2000);
    assert_int_equal(leader(), 0);
    f.world.nodes[1].is_bulk_held = f.world.nodes[2].is_bulk_held = true;
    assert_int_equal(scan(0, "a"), 0);
    pass(10000);
    assert_true(leader() > 0);
    assert_true(dbr_repair_is_worse(group_at(leader()), group_at(0)->server));
    assert_true(group_at(0)->repair.has_no_source);
    f.world.nodes[2].is_bulk_held = false;
    sim_bulk_start(&f.world, 2);
    pass(10000);
    end_healed();
}

static void must_not_end(struct sim_world *w, int node, const char *why)
{
    sim_fail(w, "n%d ends: %s", node, why);
}

static void an_unreadable_size_ends_no_member(void **state)
{
    (void)state;
    up(3, false);
    change(DBR_REQUEST_NS_SET, "max_size", 100U << 20U);
    stop_all();
    start_all(5000);
    f.world.gives_up = must_not_end;
    damage((leader() + 1) % 3, "a", "CREATE TABLE");
    change(DBR_REQUEST_NS_SET, "max_size", 200U << 20U);
    pass(3000);
    assert_int_equal(n_repairs, 1);
    end_healed();
}

static void a_drop_is_the_first_to_meet_the_damage(void **state)
{
    (void)state;
    for (int members = 1; members <= 3; members += 2) {
        up(members, false);
        stop_all();
        start_all(5000);
        for (int i = 0; i < members; i++) {
            damage(i, "a", "CREATE TABLE");
        }
        end_by_dropping();
    }
}

/* ---- Databases --------------------------------------------------------------------- */

static void each_database_is_left_at_one_member(void **state)
{
    (void)state;
    for (int n_lost = 1; n_lost <= 2; n_lost++) {
        up(3, false);
        stop_all();
        for (int i = 0; i < 3 * n_lost; i++) {
            lose(i % 3, names[(i + i / 3) % 3]);
        }
        start_all(20000);
        assert_int_equal(scan(0, "b") | scan(0, "c"), 0);
        end_healed();
    }
}

static void a_page_is_damaged_everywhere(void **state)
{
    (void)state;
    for (int members = 1; members <= 3; members += 2) {
        up(members, false);
        stop_all();
        for (int i = 0; i < members; i++) {
            damage(i, "a", "row-6!");
        }
        start_all(5000);
        assert_int_equal(update(0, "a"), DEBROS_EIO);
        pass(5000);
        assert_faults(DBR_FAULT_PAGES);
        assert_calm();
        end_by_dropping();
    }
}

/* It does not stand in the way of other repairs. */
static void a_database_is_lost_everywhere(void **state)
{
    (void)state;
    for (int members = 1; members <= 3; members += 2) {
        up(members, false);
        stop_all();
        for (int i = 0; i < members; i++) {
            lose(i, "a");
            if (i > 0) {
                lose(i, names[i]);
            }
        }
        start_all(20000);
        assert_faults(DBR_FAULT_DATABASE);
        assert_calm();
        forget_log();
        end_by_dropping();
    }
}

/* A member that hopes for a repair does not cut its log. */
static void a_long_write_gives_no_hope(void **state)
{
    (void)state;
    up(3, false);
    stop_all();
    for (int i = 0; i < 3; i++) {
        lose(i, "a");
    }
    start_all(1);
    f.world.look_ms = DBR_LANE_BUDGET_MS;
    f.world.writers_busy_until = f.world.now + 15000;
    assert_int_equal(ask(0, DBR_REQUEST_EXEC, "b",
                         "CREATE TABLE slow AS SELECT total(p.v + q.v + r.v + s.v) "
                         "FROM big p, big q, big r, big s"),
                     0);
    assert_true(f.world.now >= f.world.writers_busy_until);
    assert_true(group_at(leader())->repair.has_asked_all);
    fixture_down(&f);
}

static void the_last_copy_has_a_damaged_page(void **state)
{
    (void)state;
    up(3, false);
    stop_all();
    damage(0, "a", "row-6!");
    lose(1, "a");
    lose(2, "a");
    n_warnings = 0;
    start_all(15000);
    assert_in_range(n_warnings, 1, 40);
    assert_int_equal(leader(), 0);
    assert_calm();
    end_by_dropping();
}

/* Returns whether the member has these bytes in forked/, and removes the file. */
static bool take_forked(int node, debros_bytes right)
{
    struct sim_disk *disk = f.world.nodes[node].disk;
    const char *path = NULL;
    size_t len = 0;
    for (size_t i = 0; (path = sim_disk_path(disk, i)) != NULL; i++) {
        const uint8_t *data = sim_disk_data(disk, path, &len);
        if (strstr(path, "forked/a-") == path &&
            dbr_bytes_equal(dbr_bytes(data, len), right)) {
            return dbr_fs_remove_tree(sim_disk_fs(disk), "forked") == 0;
        }
    }
    return false;
}

/* Without the checkpoints and db/sums it cannot know that its file is old. It fetches a
 * missing one. */
static void a_wrong_leader_destroys_no_right_copy(void **state)
{
    (void)state;
    for (int has_old = 0; has_old < 2; has_old++) {
        struct dbr_buf old = {0};
        struct dbr_buf right = {0};
        up(3, false);
        struct dbr_fs *fs = sim_disk_fs(f.world.nodes[0].disk);
        stop(0);
        assert_int_equal(dbr_fs_read_file(fs, "db/a.db", &old, 1U << 20U), 0);
        start_all(3000);
        assert_int_equal(update(0, "a"), 0);
        forget_log();
        stop_all();
        assert_int_equal(dbr_fs_read_file(fs, "db/a.db", &right, 1U << 20U), 0);
        lose(0, "a");
        if (has_old) {
            sim_disk_put(f.world.nodes[0].disk, "db/a.db", dbr_bytes(old.data, old.len));
        }
        dbr_buf_finish(&old);
        assert_int_equal(fs->ops->remove(fs, "db/checkpoint"), 0);
        assert_int_equal(fs->ops->remove(fs, "log/checkpoint"), 0);
        assert_int_equal(fs->ops->remove(fs, "db/sums"), 0);
        start_all(5000);
        int first = leader();
        (void)dbr_group_transfer(group_at(first), group_at(0)->server, f.world.now);
        sim_drain(&f.world, first);
        pass(2000);
        assert_int_equal(ask(0, DBR_REQUEST_EXEC, "a", "CREATE TABLE late(x)"), 0);
        pass(30000);
        assert_faults(0);
        for (int i = 1; i < 3; i++) {
            stop(i);
            start_all(3000);
            assert_int_equal(group_at(i)->repair.damage.has_fork, has_old);
            assert_true(has_old ? take_forked(i, dbr_bytes(right.data, right.len))
                                : update(i, "a") == 0);
            pass(10000);
            assert_false(group_at(i)->repair.damage.has_fork);
        }
        dbr_buf_finish(&right);
        fixture_down(&f);
    }
}

/* ---- Erased files ------------------------------------------------------------------ */

static bool has_set_aside(int node)
{
    struct dbr_fs *fs = sim_disk_fs(f.world.nodes[node].disk);
    return dbr_fs_is_there(fs, "differed/a.db.erased");
}

static void an_erased_file_needs_no_good_copy(void **state)
{
    (void)state;
    for (int i = 0; i < 4; i++) {
        bool moves = i % 2 != 0;
        up(1, false);
        change(moves ? DBR_REQUEST_NS_MOVE : DBR_REQUEST_NS_DROP, "a",
               moves ? 0 : DBR_DROP_ERASE);
        pass(8000);
        if (i >= 2) {
            forget_log();
        }
        stop(0);
        damage(0, "a", "CREATE TABLE");
        start_all(5000);
        assert_faults(0);
        assert_true(has_set_aside(0));
        if (!moves) {
            change(DBR_REQUEST_NS_CREATE, "", 0);
            assert_int_equal(
                ask(0, DBR_REQUEST_EXEC, "a", "CREATE TABLE big AS SELECT 12 AS v"), 0);
        }
        sim_crash_node(&f.world, 0, true);
        start_all(5000);
        assert_int_equal(group_at(0)->stats.damage_found, 0);
        assert_int_equal(
            ask(0, DBR_REQUEST_QUERY, "a", moves ? SCAN : "SELECT v FROM big"), 0);
        fixture_down(&f);
    }
}

/* Afterwards the name is used again. */
static void only_one_member_has_the_erased_file(void **state)
{
    (void)state;
    up(3, false);
    change(DBR_REQUEST_NS_DROP, "", DBR_DROP_ERASE);
    pass(8000);
    forget_log();
    stop_all();
    lose(1, "a");
    lose(2, "a");
    start_all(8000);
    damage(0, "a", "CREATE TABLE");
    sim_op_must(&f.world, sim_ns_op(&f.world, 0, DBR_REQUEST_VERIFY, ""));
    pass(5000);
    assert_faults(0);
    assert_true(has_set_aside(0));
    change(DBR_REQUEST_NS_CREATE, "", 0);
    assert_int_equal(ask(0, DBR_REQUEST_EXEC, "a", FILL), 0);
    end_healed();
}

static void a_dropped_namespace_does_not_become_empty(void **state)
{
    (void)state;
    up(1, false);
    change(DBR_REQUEST_NS_DROP, "", 0);
    stop(0);
    lose(0, "a");
    start_all(5000);
    assert_faults(DBR_FAULT_DATABASE);
    assert_non_null(strstr(group_at(0)->repair.advice, "ns drop a --now"));
    end_by_dropping();
}

static void a_file_with_content_stays_after_a_move(void **state)
{
    (void)state;
    struct dbr_buf old = {0};
    up(1, false);
    struct sim_disk *disk = f.world.nodes[0].disk;
    stop(0);
    assert_int_equal(dbr_fs_read_file(sim_disk_fs(disk), "db/a.db", &old, 1U << 20U), 0);
    start_all(3000);
    change(DBR_REQUEST_NS_MOVE, "a", 0);
    pass(8000);
    forget_log();
    stop(0);
    sim_disk_put(disk, "db/a.db", dbr_bytes(old.data, old.len));
    dbr_buf_finish(&old);
    start_all(5000);
    assert_false(has_set_aside(0));
    assert_non_null(strstr(group_at(0)->repair.advice, "do not drop"));
    stop(0);
    lose(0, "a");
    start_all(5000);
    assert_faults(0);
    assert_int_equal(scan(0, "a"), 0);
    fixture_down(&f);
}

/* ---- _system ----------------------------------------------------------------------- */

static void a_damaged_page_of_system_needs_no_snapshot(void **state)
{
    (void)state;
    for (int has_groups = 0; has_groups < n_layouts(); has_groups++) {
        up(3, has_groups);
        stop_all();
        damage(0, "_system", "CREATE TABLE");
        damage(1, "_system", "rules");
        damage(2, "_system", "rules");
        start_all(5000);
        assert_no_snapshot();
        end_healed();
    }
}

/* They elect one of them, which must change nothing until the third one is back. */
static void two_members_have_lost_all_databases(void **state)
{
    (void)state;
    for (int has_groups = 0; has_groups < n_layouts(); has_groups++) {
        struct dbr_consensus_status before;
        struct dbr_consensus_status after;
        up(3, has_groups);
        dbr_group_raft_status(group_at(0), &before);
        stop_all();
        for (int i = 0; i < 2; i++) {
            lose(i, "_system");
            lose(i, "a");
            sim_start_node(&f.world, i);
        }
        pass(10000);
        assert_true(leader() >= 0 && dbr_group_lacks_system(group_at(0)));
        assert_int_not_equal(update(0, "a"), 0);
        dbr_group_raft_status(group_at(0), &after);
        assert_true(after.last_index - before.last_index <= after.term - before.term);
        start_all(10000);
        end_healed();
    }
}

static void a_member_without_the_directory_keeps_its_replicas(void **state)
{
    (void)state;
    up(3, true);
    uint64_t replica = group_at(0)->server;
    stop(0);
    folders[0][0] = '\0';
    lose(0, "_system");
    f.world.group[0] = 1;
    start_all(5000);
    const struct dbr_core *core = f.world.nodes[0].core;
    assert_true(dbr_group_lacks_system(core->group));
    assert_false(core->access->is_current);

    /* Until its repair, it follows the tables of the leader. */
    f.world.nodes[0].is_bulk_held = true;
    f.world.group[0] = 0;
    pass(8000);
    sim_op_must(&f.world, sim_ns_op(&f.world, 1, DBR_REQUEST_NS_CREATE, "new"));
    pass(6000);
    assert_true(dbr_group_lacks_system(core->group));
    assert_non_null(dbr_access_namespace(core->access, dbr_bytes_str("new")));
    assert_int_equal(update(0, "a"), 0);

    f.world.nodes[0].is_bulk_held = false;
    sim_bulk_start(&f.world, 0);
    pass(5000);
    assert_true(dbr_group_has_replica(core->group));
    assert_int_equal(group_at(0)->server, replica);
    end_healed();
}

/* The leader can give no snapshot. */
static void system_comes_as_an_image(void **state)
{
    (void)state;
    for (int has_groups = 0; has_groups < n_layouts(); has_groups++) {
        up(3, has_groups);
        stop_all();
        lose(0, "_system");
        lose(1, "a");
        lose(2, "a");
        start_all(15000);
        end_healed();
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_member_has_another_damaged_page),
        cmocka_unit_test(a_write_meets_a_damaged_page_at_each_member),
        cmocka_unit_test(a_standby_that_comes_back_has_the_only_good_page),
        TEST_SOAK(cmocka_unit_test(no_advice_gives_up_a_good_copy_that_is_cut_off)),
        cmocka_unit_test(a_leader_that_gets_no_page_hands_over),
        cmocka_unit_test(an_unreadable_size_ends_no_member),
        cmocka_unit_test(a_drop_is_the_first_to_meet_the_damage),
        cmocka_unit_test(each_database_is_left_at_one_member),
        cmocka_unit_test(a_page_is_damaged_everywhere),
        cmocka_unit_test(a_database_is_lost_everywhere),
        cmocka_unit_test(a_long_write_gives_no_hope),
        cmocka_unit_test(the_last_copy_has_a_damaged_page),
        cmocka_unit_test(a_wrong_leader_destroys_no_right_copy),
        cmocka_unit_test(an_erased_file_needs_no_good_copy),
        cmocka_unit_test(only_one_member_has_the_erased_file),
        cmocka_unit_test(a_dropped_namespace_does_not_become_empty),
        cmocka_unit_test(a_file_with_content_stays_after_a_move),
        cmocka_unit_test(a_damaged_page_of_system_needs_no_snapshot),
        cmocka_unit_test(two_members_have_lost_all_databases),
        TEST_SOAK(cmocka_unit_test(a_member_without_the_directory_keeps_its_replicas)),
        cmocka_unit_test(system_comes_as_an_image),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
