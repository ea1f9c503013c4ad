#include "store/write/replicate.h"

#include <stdio.h>

#include "leading.h"
#include "sample.h"

static const char insert[] = "INSERT INTO t(b) VALUES(random())";
static const char count[] = "SELECT count(*) FROM t";

/* A leader, and a follower that gets its entries. */
struct two {
    struct fixture leader;
    struct fixture follower;
};

static void open_two(struct two *two, size_t part_size)
{
    leading_open(&two->leader);
    leading_open(&two->follower);
    two->leader.config.part_size = part_size;
    fixture_reopen(&two->leader);
    leading_write(&two->leader, &two->follower, insert);
}

static void finish_two(struct two *two)
{
    fixture_finish(&two->follower);
    fixture_finish(&two->leader);
}

static void assert_same_rows(struct two *two)
{
    static const char rows[] = "SELECT a, substr(hex(b), 1, 60) FROM t";
    char text[sizeof(two->leader.text)];
    (void)snprintf(text, sizeof(text), "%s", fixture_rows(&two->leader, "default", rows));
    assert_string_equal(fixture_rows(&two->follower, "default", rows), text);
    assert_string_equal(fixture_rows(&two->follower, "default", "PRAGMA integrity_check"),
                        "ok");
}

static void a_follower_ends_with_the_same_rows(void **state)
{
    static const char *const writes[] = {
        insert,
        "CREATE INDEX i ON t(b)",
        LEADING_LARGE,
        "UPDATE t SET b = random() WHERE a % 3 = 0",
        "DELETE FROM t WHERE a > 20",
        "VACUUM",
        insert,
    };
    static const size_t part_sizes[] = {1u << 20, 4096, 600};
    (void)state;
    for (size_t i = 0; i < DBR_COUNT(part_sizes); i++) {
        struct two two;
        open_two(&two, part_sizes[i]);
        for (size_t k = 0; k < DBR_COUNT(writes); k++) {
            leading_write(&two.leader, &two.follower, writes[k]);
            assert_same_rows(&two);
        }
        fixture_reopen(&two.follower);
        assert_same_rows(&two);
        finish_two(&two);
    }
}

/* One job has both. The follower reads the new schema with a new connection. */
static void a_large_change_follows_a_new_schema(void **state)
{
    (void)state;
    struct two two;
    open_two(&two, 16384);
    struct dbr_apply_job *first = leading_run(&two.leader, "CREATE TABLE later(a)");
    struct dbr_apply_entry *entries = leading_parts(first, two.leader.index + 1);
    assert_null(entries->next);
    assert_int_equal(leading_commit(&two.leader, first), 0);
    struct dbr_apply_job *job = leading_run(&two.leader, LEADING_LARGE);
    assert_true(job->write.has_more);
    entries->next = leading_parts(job, two.leader.index + 1);
    assert_int_equal(leading_commit(&two.leader, job), 0);
    assert_int_equal(fixture_apply(&two.follower, entries), 0);
    two.follower.index = two.leader.index;
    while (job->write.has_more) {
        dbr_apply_job_destroy(job);
        job = leading_go_on(&two.leader);
        assert_int_equal(leading_commit(&two.leader, job), 0);
        assert_int_equal(leading_commit(&two.follower, job), 0);
    }
    assert_same_rows(&two);
    dbr_apply_job_destroy(first);
    dbr_apply_job_destroy(job);
    finish_two(&two);
}

/* Until the last part is here, and the log has to keep the first one. */
static void readers_see_a_change_when_it_is_whole(void **state)
{
    (void)state;
    struct two two;
    open_two(&two, 4096);
    uint64_t before = two.follower.index;
    struct dbr_apply_job *job = leading_run(&two.leader, LEADING_LARGE);
    assert_true(job->write.has_more);
    assert_int_equal(leading_commit(&two.leader, job), 0);
    assert_int_equal(leading_commit(&two.follower, job), 0);
    assert_true(two.follower.job->report.is_partial);
    assert_int_equal(two.follower.job->report.applied, before);
    assert_string_equal(fixture_rows(&two.follower, "default", count), "1");
    assert_int_equal(fixture_job(&two.follower, DBR_APPLY_CHECKPOINT, 0), 0);
    assert_true(two.follower.job->report.is_partial);
    assert_int_equal(two.follower.job->report.applied, before);
    assert_int_equal(fixture_job(&two.follower, DBR_APPLY_CHECKPOINT, 0), DEBROS_EBUSY);
    while (job->write.has_more) {
        dbr_apply_job_destroy(job);
        job = leading_go_on(&two.leader);
        assert_int_equal(leading_commit(&two.leader, job), 0);
        assert_int_equal(leading_commit(&two.follower, job), 0);
    }
    assert_int_equal(two.follower.job->report.applied, two.follower.index);
    assert_int_equal(fixture_job(&two.follower, DBR_APPLY_CHECKPOINT, 0), 0);
    assert_same_rows(&two);
    dbr_apply_job_destroy(job);
    finish_two(&two);
}

/* Its leader was lost. The next one has run something else. */
static void a_change_without_an_end_is_forgotten(void **state)
{
    (void)state;
    struct two two;
    open_two(&two, 4096);
    struct dbr_apply_job *job = leading_run(&two.leader, LEADING_LARGE);
    assert_int_equal(leading_commit(&two.leader, job), 0);
    assert_int_equal(leading_commit(&two.follower, job), 0);
    dbr_apply_job_destroy(job);
    fixture_reopen(&two.leader);
    leading_write(&two.leader, &two.follower, insert);
    assert_false(two.follower.job->report.is_partial);
    assert_string_equal(fixture_rows(&two.follower, "default", count), "2");
    assert_same_rows(&two);
    finish_two(&two);
}

/* One row of the follower's is another one since it holds the leader's pages. */
static void change_behind_its_back(struct two *two)
{
    assert_int_equal(
        fixture_apply(&two->follower,
                      fixture_statement(&two->follower, two->follower.index, "default",
                                        "UPDATE t SET b = 'other'")),
        0);
}

static void a_database_that_differs_waits_for_all_pages(void **state)
{
    (void)state;
    struct two two;
    open_two(&two, 1u << 20);
    two.leader.index++; /* an entry that has run at the follower alone */
    two.follower.index++;
    change_behind_its_back(&two);
    assert_string_equal(two.follower.job->report.differs, "");

    leading_write(&two.leader, &two.follower, insert);
    assert_string_equal(two.follower.job->report.resync, "default");
    assert_non_null(strstr(two.follower.job->report.differs,
                           "namespace default differs from the leader's since entry"));
    /* by statements until now */
    assert_string_equal(two.leader.job->report.resync, "_system");
    const struct dbr_sql_reply *reply = fixture_query(&two.follower, "default", count);
    assert_int_equal(reply->status, DEBROS_ESTATE);
    assert_int_equal(reply->reason, DEBROS_REASON_STALE_READ);
    assert_string_equal(
        fixture_rows(&two.follower, "_system", "SELECT name FROM namespaces"), "default");

    /* As a leader it would give all others the wrong rows. */
    struct dbr_apply_job *job = leading_run_entry(
        &two.follower,
        fixture_statement(&two.follower, two.follower.index + 1, "default", insert));
    assert_int_equal(job->status, DEBROS_ECANCELED);
    assert_null(job->write.parts);
    dbr_apply_job_destroy(job);

    leading_write(&two.leader, &two.follower, insert); /* does not help */
    assert_string_equal(two.follower.job->report.resync, "default");
    leading_write(&two.leader, &two.follower, DBR_COMMAND(DBR_CMD_IMAGE));
    assert_string_equal(two.follower.job->report.differs, "");
    assert_same_rows(&two);
    leading_write(&two.leader, &two.follower, insert);
    assert_string_equal(two.follower.job->report.differs, "");
    assert_same_rows(&two);
    finish_two(&two);
}

/* The entries that it lacks come again after a start, and with them the difference. */
static void a_difference_outlives_a_restart(void **state)
{
    (void)state;
    struct two two;
    open_two(&two, 1u << 20);
    two.leader.index++;
    two.follower.index++;
    change_behind_its_back(&two);
    assert_int_equal(fixture_job(&two.follower, DBR_APPLY_CHECKPOINT, 0), 0);
    struct dbr_apply_job *job = leading_run(&two.leader, insert);
    assert_int_equal(leading_commit(&two.leader, job), 0);
    assert_int_equal(leading_commit(&two.follower, job), 0);
    assert_int_equal(fixture_job(&two.follower, DBR_APPLY_CHECKPOINT, 0), DEBROS_EBUSY);
    assert_int_equal(fixture_job(&two.follower, DBR_APPLY_FREEZE, 0), DEBROS_EBUSY);
    fixture_reopen(&two.follower);
    assert_true(dbr_store_applied(two.follower.store) < two.follower.index);
    two.follower.index--;
    assert_int_equal(leading_commit(&two.follower, job), 0);
    assert_string_equal(two.follower.job->report.resync, "default");
    dbr_apply_job_destroy(job);
    leading_write(&two.leader, &two.follower, DBR_COMMAND(DBR_CMD_IMAGE));
    assert_int_equal(fixture_job(&two.follower, DBR_APPLY_CHECKPOINT, 0), 0);
    assert_same_rows(&two);
    finish_two(&two);
}

static void a_full_disk_only_delays(void **state)
{
    (void)state;
    struct two two;
    open_two(&two, 1u << 20);
    struct dbr_apply_job *job = leading_run(&two.leader, LEADING_LARGE);
    assert_int_equal(leading_commit(&two.leader, job), 0);
    sim_disk_set_full(two.follower.disk, true);
    assert_int_equal(leading_commit(&two.follower, job), DEBROS_ENOSPC);
    assert_string_equal(fixture_rows(&two.follower, "default", count), "1");
    sim_disk_set_full(two.follower.disk, false);
    dbr_store_apply(two.follower.store, two.follower.job);
    assert_int_equal(two.follower.job->status, 0);
    assert_string_equal(two.follower.job->report.differs, "");
    assert_same_rows(&two);
    dbr_apply_job_destroy(job);
    finish_two(&two);
}

/* Who waits for a key hears of it on every node. */
static void changes_of_keys_are_told(void **state)
{
    static const debros_value params[] = {
        {.type = DEBROS_TEXT, .as.bytes = {(const uint8_t *)"color", 5}},
        {.type = DEBROS_BLOB, .as.bytes = {(const uint8_t *)"red", 3}}};
    static const debros_statement put = {DBR_COMMAND(DBR_CMD_KV_PUT), params, 2};
    (void)state;
    struct two two;
    open_two(&two, 1u << 20);
    struct dbr_sql_transaction t = fixture_transaction(&two.leader, "default", &put, 1);
    struct dbr_apply_job *job =
        leading_run_entry(&two.leader, fixture_entry(two.leader.index + 1, &t, 1));
    assert_int_equal(job->status, 0);
    assert_null(job->changes.first);
    struct fixture *const both[] = {&two.leader, &two.follower};
    for (size_t i = 0; i < 2; i++) {
        assert_int_equal(leading_commit(both[i], job), 0);
        const struct dbr_change *change = both[i]->job->changes.first;
        assert_non_null(change);
        assert_null(change->next);
        assert_int_equal(change->at.index, both[i]->index);
        assert_string_equal(change->ns, "default");
    }
    dbr_apply_job_destroy(job);
    finish_two(&two);
}

/* No entry has room for such a key. */
static void a_large_key_is_told_in_parts(void **state)
{
    static uint8_t large[20000];
    const debros_value params[] = {
        {.type = DEBROS_TEXT, .as.bytes = {(const uint8_t *)"color", 5}},
        {.type = DEBROS_BLOB, .as.bytes = {large, sizeof(large)}}};
    const debros_statement put = {DBR_COMMAND(DBR_CMD_KV_PUT), params, 2};
    (void)state;
    memset(large, 'x', sizeof(large));
    struct two two;
    open_two(&two, 4096);
    struct dbr_sql_transaction t = fixture_transaction(&two.leader, "default", &put, 1);
    struct dbr_apply_job *job =
        leading_run_entry(&two.leader, fixture_entry(two.leader.index + 1, &t, 1));
    const struct dbr_change *change = NULL;
    size_t n_parts = 0;
    while (job != NULL) {
        bool has_more = job->write.has_more;
        assert_int_equal(job->status, 0);
        assert_null(change);
        assert_int_equal(leading_commit(&two.leader, job), 0);
        assert_int_equal(leading_commit(&two.follower, job), 0);
        change = two.follower.job->changes.first;
        dbr_apply_job_destroy(job);
        job = has_more ? leading_go_on(&two.leader) : NULL;
        n_parts++;
    }
    assert_true(n_parts > 1);
    assert_non_null(change);
    assert_null(change->next);
    assert_int_equal(change->value.len, sizeof(large));
    assert_memory_equal(change->value.data, large, sizeof(large));
    finish_two(&two);
}

#define N_PUTS 24u

/* One entry with a put for each length. Returns the bytes of its parts. Without `rng`,
 * the values are those of the last call. */
static size_t put_and_compare(struct two *two, uint32_t feature_level,
                              struct dbr_rng *rng, const size_t lengths[N_PUTS],
                              size_t key_len, size_t n_keys)
{
    static uint8_t keys[N_PUTS][DBR_KV_KEY_MAX];
    static uint8_t bytes[N_PUTS][14000];
    debros_value params[N_PUTS][2];
    debros_statement puts[N_PUTS];
    for (size_t i = 0; i < N_PUTS; i++) {
        keys[i][0] = (uint8_t)(i % n_keys);
        if (rng != NULL) {
            dbr_rng_fill(rng, bytes[i], lengths[i] / 2); /* the other half may stay */
        }
        params[i][0] = (debros_value){DEBROS_BLOB, .as.bytes = {keys[i], key_len}};
        params[i][1] = (debros_value){DEBROS_BLOB, .as.bytes = {bytes[i], lengths[i]}};
        puts[i] = (debros_statement){DBR_COMMAND(DBR_CMD_KV_PUT), params[i], 2};
    }
    struct fixture *f = &two->leader;
    struct dbr_sql_transaction t = fixture_transaction(f, "default", puts, N_PUTS);
    struct dbr_apply_job *job =
        leading_run_entry(f, fixture_entry_by(feature_level, f->index + 1, &t, 1));
    size_t size = 0;
    while (job != NULL) {
        bool has_more = job->write.has_more;
        for (const struct dbr_apply_part *p = job->write.parts; p != NULL; p = p->next) {
            size += p->data.len;
        }
        assert_int_equal(leading_commit(f, job), 0);
        assert_int_equal(leading_commit(&two->follower, job), 0);
        dbr_apply_job_destroy(job);
        job = has_more ? leading_go_on(f) : NULL;
    }
    const struct dbr_change *own = f->job->changes.first;
    const struct dbr_change *told = two->follower.job->changes.first;
    for (size_t i = 0; i < N_PUTS; i++, own = own->next, told = told->next) {
        assert_non_null(told);
        assert_int_equal(dbr_moment_compare(told->at, own->at), 0);
        assert_true(dbr_bytes_equal(told->key, params[i][0].as.bytes));
        assert_true(dbr_bytes_equal(told->value, params[i][1].as.bytes));
        assert_true(feature_level >= DBR_FEATURE_STAGED || told->place.page == 0);
    }
    assert_null(told);
    return size;
}

static void a_value_is_in_the_log_once(void **state)
{
    static const size_t sizes[] = {256, 980, 4000, 14000};
    (void)state;
    struct dbr_rng rng;
    dbr_rng_seed(&rng, 1);
    for (size_t i = 0; i < DBR_COUNT(sizes); i++) {
        struct two two;
        size_t lengths[N_PUTS];
        for (size_t k = 0; k < N_PUTS; k++) {
            lengths[k] = sizes[i];
        }
        size_t all = N_PUTS * sizes[i];
        open_two(&two, 1u << 20);
        assert_true(put_and_compare(&two, DBR_FEATURE_STAGED - 1, &rng, lengths, 8,
                                    N_PUTS) > all * 3 / 2);
        assert_true(put_and_compare(&two, DBR_FEATURE_STAGED, &rng, lengths, 8, N_PUTS) <
                    all * 3 / 4);
        finish_two(&two);
    }
}

/* A follower limits its work and its memory by the bytes of the entries. */
static void a_small_entry_brings_no_large_values(void **state)
{
    (void)state;
    struct dbr_rng rng;
    struct two two;
    size_t lengths[N_PUTS];
    for (size_t k = 0; k < N_PUTS; k++) {
        lengths[k] = 14000;
    }
    dbr_rng_seed(&rng, 3);
    open_two(&two, 1u << 20);
    (void)put_and_compare(&two, DBR_FEATURE_STAGED, &rng, lengths, 8, N_PUTS);
    size_t size = put_and_compare(&two, DBR_FEATURE_STAGED, NULL, lengths, 8, N_PUTS);
    assert_true(size > N_PUTS * lengths[0] / 2);
    finish_two(&two);
}

/* Also with long keys, and with keys that an entry writes several times. */
static void a_follower_finds_each_value(void **state)
{
    static const size_t key_lengths[] = {1, 100, 470, DBR_KV_KEY_MAX};
    (void)state;
    struct dbr_rng rng;
    struct two two;
    dbr_rng_seed(&rng, 2);
    open_two(&two, 16384);
    for (size_t round = 0; round < 24; round++) {
        size_t lengths[N_PUTS];
        for (size_t k = 0; k < N_PUTS; k++) {
            lengths[k] = dbr_rng_below(&rng, k % 3 == 0 ? 14000 : 1100);
        }
        put_and_compare(&two, DBR_FEATURE_STAGED, &rng, lengths, key_lengths[round % 4],
                        round % 3 == 0 ? 5 : N_PUTS);
    }
    finish_two(&two);
}

/* One batch: a small write to "default", and a large one to "other". */
static struct dbr_apply_job *run_small_and_large(struct two *two)
{
    static const debros_statement small = {.sql = insert};
    static const debros_statement large = {.sql = LEADING_LARGE};
    struct fixture *stores[] = {&two->leader, &two->follower};
    for (size_t i = 0; i < DBR_COUNT(stores); i++) {
        fixture_must(stores[i], "_system",
                     "INSERT INTO namespaces VALUES('other', debros_index())");
        fixture_must(stores[i], "other", "CREATE TABLE t(a INTEGER PRIMARY KEY, b)");
    }
    struct fixture *f = &two->leader;
    struct dbr_sql_transaction t[2];
    t[0] = fixture_transaction(f, "default", &small, 1);
    t[1] = fixture_transaction(f, "other", &large, 1);
    return leading_run_entry(f, fixture_entry(f->index + 1, t, DBR_COUNT(t)));
}

/* The leader forgets all databases of a change without an end. So must a follower. */
static void the_databases_of_a_change_share_its_end(void **state)
{
    (void)state;
    for (int has_end = 0; has_end < 2; has_end++) {
        struct two two;
        open_two(&two, 16384);
        struct dbr_apply_job *job = run_small_and_large(&two);
        assert_true(job->write.has_more);
        while (job != NULL) {
            bool goes_on = job->write.has_more && has_end;
            assert_int_equal(leading_commit(&two.leader, job), 0);
            assert_int_equal(leading_commit(&two.follower, job), 0);
            assert_same_rows(&two);
            dbr_apply_job_destroy(job);
            job = goes_on ? leading_go_on(&two.leader) : NULL;
        }
        fixture_reopen(&two.leader);
        leading_write(&two.leader, &two.follower, insert);
        assert_string_equal(two.follower.job->report.differs, "");
        assert_string_equal(fixture_rows(&two.follower, "default", count),
                            has_end ? "3" : "2");
        assert_string_equal(fixture_rows(&two.follower, "other", count),
                            has_end ? "100" : "0");
        finish_two(&two);
    }
}

/* A failed handover cuts it, and its leader forgets it while parts are on their way. The
 * store can then have no proposal, and a checkpoint can end between two parts. */
static void the_rest_of_a_cut_change_does_no_harm(void **state)
{
    (void)state;
    struct two two;
    open_two(&two, 4096);
    struct dbr_apply_job *job = leading_run(&two.leader, LEADING_LARGE);
    assert_true(job->write.has_more);
    struct dbr_apply_entry *first = leading_parts(job, two.leader.index + 1);
    struct dbr_apply_entry *rest = first->next;
    assert_non_null(rest);
    first->next = NULL;
    assert_int_equal(fixture_apply(&two.leader, first), 0);
    assert_int_equal(leading_commit(&two.follower, job), 0);
    dbr_apply_job_destroy(job);
    fixture_reopen(&two.leader);
    assert_int_equal(fixture_apply(&two.leader, rest), 0);
    assert_string_equal(two.leader.job->report.differs, "");
    two.leader.index = two.follower.index;
    leading_write(&two.leader, &two.follower, insert);
    assert_string_equal(fixture_rows(&two.follower, "default", count), "2");
    assert_same_rows(&two);
    finish_two(&two);
}

struct write {
    const char *ns;
    const char *sql;
};

static struct dbr_apply_job *run_in_term(struct fixture *f, uint64_t term, uint64_t index,
                                         const struct write *write)
{
    f->seq = 1000 * term + index; /* no request of another leader has its key */
    struct dbr_apply_entry *entry = fixture_statement(f, index, write->ns, write->sql);
    entry->term = term;
    struct dbr_apply_job *job = leading_run_entry(f, entry);
    assert_string_equal(job->detail.text, "");
    assert_false(job->write.has_more);
    return job;
}

static void write_in_term(struct fixture *leader, struct fixture *follower, uint64_t term,
                          const struct write *write)
{
    static const char rows[] = "SELECT count(*), total(b) FROM t";
    struct dbr_apply_job *job = run_in_term(leader, term, leader->index + 1, write);
    assert_int_equal(leading_commit(leader, job), 0);
    assert_reply(leader->job->outcomes->reply, 0, "");
    assert_int_equal(leading_commit(follower, job), 0);
    assert_string_equal(follower->job->report.differs, "");
    dbr_apply_job_destroy(job);
    const char *look =
        strcmp(write->ns, "_system") == 0 ? "SELECT * FROM namespaces" : rows;
    assert_string_equal(fixture_rows(follower, write->ns, look),
                        fixture_rows(leader, write->ns, look));
}

/* The barriers of strong reads are in no job. So the lost write of a leader that was cut
 * off can have a higher index than the writes of the next leaders. */
static void an_old_leader_takes_entries_before_its_lost_one(void **state)
{
    static const struct write writes[] = {
        {"default", insert},
        {"default", DBR_COMMAND(DBR_CMD_IMAGE)},
        {"_system", "INSERT OR IGNORE INTO namespaces VALUES('new', debros_index())"},
        {"new", "CREATE TABLE t AS SELECT random() AS b"},
        {"new", insert}};
    (void)state;
    for (size_t i = 0; i < 3 * 3 * 4; i++) {
        size_t n_barriers = i / 9 * (i / 9);
        struct two two;
        open_two(&two, 1 << 20);
        dbr_apply_job_destroy(run_in_term(
            &two.leader, 1, two.leader.index + 1 + n_barriers, &writes[i % 3]));
        write_in_term(&two.follower, &two.leader, 2, &writes[i / 3 % 3]);
        for (size_t k = 0; k < DBR_COUNT(writes); k++) {
            write_in_term(&two.leader, &two.follower, 3, &writes[k]);
        }
        finish_two(&two);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_follower_ends_with_the_same_rows),
        cmocka_unit_test(a_large_change_follows_a_new_schema),
        cmocka_unit_test(readers_see_a_change_when_it_is_whole),
        cmocka_unit_test(a_change_without_an_end_is_forgotten),
        cmocka_unit_test(the_rest_of_a_cut_change_does_no_harm),
        TEST_SOAK(cmocka_unit_test(an_old_leader_takes_entries_before_its_lost_one)),
        cmocka_unit_test(a_database_that_differs_waits_for_all_pages),
        cmocka_unit_test(a_difference_outlives_a_restart),
        cmocka_unit_test(a_full_disk_only_delays),
        cmocka_unit_test(changes_of_keys_are_told),
        cmocka_unit_test(a_value_is_in_the_log_once),
        cmocka_unit_test(a_small_entry_brings_no_large_values),
        cmocka_unit_test(a_follower_finds_each_value),
        cmocka_unit_test(a_large_key_is_told_in_parts),
        cmocka_unit_test(the_databases_of_a_change_share_its_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
