/* A backup comes back by its pages: the signer, the upload and the write, job by job. */
#include "store/backup/restore.h"

#include <stdio.h>

#include "db/backup/file.h"
#include "staging.h"
#include "store/internal.h"

static struct fixture f;
static struct fixture follower;
static struct dbr_keypair member;
static struct dbr_keypair stranger;
static struct dbr_statement_limits limits;
static struct dbr_buf file; /* without its trailer */
static uint8_t trailer[DBR_PAGE_SIZE];
static struct dbr_sql_transaction restoring;
static bool may_stage;
static bool may_sign; /* the caller, who has the key `stranger` */

static void on_both(const char *ns, const char *sql)
{
    fixture_must(&f, ns, sql);
    fixture_must(&follower, ns, sql);
}

/* Commits all parts of the job on both stores, and returns the status of its request. */
static int commit(struct dbr_apply_job *job)
{
    assert_string_equal(job->detail.text, "");
    for (bool has_more = true; has_more;) {
        has_more = job->write.has_more;
        assert_int_equal(leading_commit(&f, job), 0);
        assert_int_equal(leading_commit(&follower, job), 0);
        dbr_apply_job_destroy(job);
        job = has_more ? leading_go_on(&f) : NULL;
    }
    assert_non_null(f.job->outcomes);
    return f.job->outcomes->reply->status;
}

static int run(const struct dbr_sql_transaction *t)
{
    return commit(
        leading_run_entry(&f, fixture_entry_by(f.feature_level, f.index + 1, t, 1)));
}

static void write_to(const char *ns, const char *sql)
{
    const debros_statement statement = {.sql = sql};
    struct dbr_sql_transaction t = fixture_transaction(&f, ns, &statement, 1);
    assert_int_equal(run(&t), 0);
}

static void put(const char *ns, const char *key)
{
    const debros_value params[] = {dbr_sql_blob(key, strlen(key)), dbr_sql_blob("v", 1)};
    const debros_statement statement = {DBR_COMMAND(DBR_CMD_KV_PUT), params, 2};
    struct dbr_sql_transaction t = fixture_transaction(&f, ns, &statement, 1);
    assert_int_equal(run(&t), 0);
}

static int ask(const char *ns, enum dbr_command_type type, const debros_value *params,
               size_t n)
{
    const debros_statement statement = {DBR_COMMAND(type), params, n};
    dbr_query_job_destroy(f.query);
    f.query = dbr_query_job_create(1, ns, &statement);
    f.query->limits = limits;
    f.query->may_sign = may_sign;
    dbr_peer_id_from_key(&f.query->caller, stranger.public_key);
    dbr_store_query(f.store, f.query, 0);
    return f.query->reply->status;
}

static debros_value cell(size_t i)
{
    return f.query->reply->results[0].cells[i];
}

static void back_up(void)
{
    assert_int_equal(ask("default", DBR_CMD_BACKUP_BEGIN, NULL, 0), 0);
    debros_value params[] = {cell(0), dbr_sql_integer(0),
                             dbr_sql_integer(DBR_BACKUP_PART)};
    do {
        assert_int_equal(ask("default", DBR_CMD_BACKUP_COPY, params, 1), 0);
    } while (cell(0).as.integer > 0);
    dbr_buf_clear(&file);
    for (size_t size = (size_t)cell(1).as.integer; file.len < size;) {
        params[1] = dbr_sql_integer(file.len);
        assert_int_equal(ask("default", DBR_CMD_BACKUP_READ, params, 3), 0);
        dbr_buf_add(&file, cell(0).as.bytes.data, cell(0).as.bytes.len);
    }
    assert_int_equal(ask("default", DBR_CMD_BACKUP_END, params, 1), 0);
    file.len -= sizeof(trailer);
    memcpy(trailer, file.data + file.len, sizeof(trailer));
}

static int up(void **state)
{
    (void)state;
    char name[DBR_PEER_ID_TEXT_SIZE];
    char sql[200];
    struct dbr_peer_id id;
    dbr_keypair_from_seed(&member, (const uint8_t[32]){1});
    dbr_keypair_from_seed(&stranger, (const uint8_t[32]){2});
    dbr_peer_id_from_key(&id, member.public_key);
    limits = (struct dbr_statement_limits){0};
    may_stage = may_sign = false;
    fixture_init_clock(&f);
    fixture_init_clock(&follower);
    f.config.identity = &member;
    f.config.budget_ms = staging_clock;
    f.config.stage_pages = STAGING_LIMIT;
    fixture_reopen(&f);
    (void)snprintf(sql, sizeof(sql), "CREATE TABLE members AS SELECT '%s' AS peer",
                   dbr_peer_id_text(&id, name));
    on_both("_system", sql);
    on_both("_system", "CREATE TABLE IF NOT EXISTS cluster(key TEXT PRIMARY KEY, value)");
    on_both("_system", "INSERT INTO namespaces VALUES('copy', debros_index())");
    f.feature_level = DBR_FEATURE_KNOWN;
    (void)snprintf(sql, sizeof(sql), "REPLACE INTO cluster VALUES('rules', %u)",
                   (unsigned)DBR_FEATURE_STAGED);
    write_to("_system", sql);
    write_to("default", "CREATE TABLE t AS SELECT randomblob(1200000) AS a");
    write_to("copy", DBR_SCRIPT_BEGIN_RESTORE);
    return 0;
}

static int down(void **state)
{
    (void)state;
    assert_null(f.store->backups.list);
    dbr_buf_finish(&file);
    fixture_finish(&f);
    fixture_finish(&follower);
    return 0;
}

static int begin_upload(void)
{
    const debros_value param = dbr_sql_blob(trailer, sizeof(trailer));
    return ask("copy", DBR_CMD_UPLOAD_BEGIN, &param, 1);
}

static int send_part(debros_value id, size_t at)
{
    size_t len = file.len - at < DBR_BACKUP_PART ? file.len - at : DBR_BACKUP_PART;
    const debros_value params[] = {id, dbr_sql_integer(at),
                                   dbr_sql_blob(file.data + at, len)};
    return ask("copy", DBR_CMD_UPLOAD_WRITE, params, 3);
}

/* The last part comes first. */
static debros_value upload(void)
{
    assert_int_equal(begin_upload(), 0);
    debros_value id = cell(0);
    assert_int_equal(send_part(id, DBR_BACKUP_PART), 0);
    assert_int_equal(send_part(id, 0), 0);
    return id;
}

/* The write has run in its lane, and waits for its commit record. */
static struct dbr_apply_job *run_long(const char *ns, debros_value id)
{
    static struct dbr_apply_request request;
    static debros_value param;
    static const debros_statement statement = {DBR_COMMAND(DBR_CMD_RESTORE), &param, 1};
    param = id;
    restoring = fixture_transaction(&f, ns, &statement, 1);
    struct dbr_apply_job *job = dbr_apply_job_create(DBR_APPLY_HOLD);
    leading_give(job, fixture_entry_by(f.feature_level, f.index + 1, &restoring, 1));
    job->write.after = f.index;
    job->write.requests = &request;
    job->write.n_requests = 1;
    job->write.lane = STAGING_LANE;
    job->write.may_stage = may_stage;
    dbr_store_apply(f.store, job);
    assert_int_equal(job->status, 0);
    job->type = DBR_APPLY_LONG;
    job->write.staged.id = (struct dbr_stage_id){.term = 1, .number = f.seq};
    dbr_store_write_long(f.store, job);
    assert_int_equal(job->status, 0);
    return job;
}

static int restore_to(const char *ns, debros_value id)
{
    struct dbr_apply_job *job = run_long(ns, id);
    assert_int_equal(job->write.is_staged, may_stage);
    if (may_stage) {
        assert_int_equal(staging_send(&f, &follower, &job->write.staged), 0);
    }
    job->type = DBR_APPLY_EXECUTE;
    dbr_store_apply(f.store, job);
    return commit(job);
}

static void assert_tables(const char *wanted)
{
    static const char sql[] = "SELECT group_concat(name) FROM (SELECT name FROM "
                              "sqlite_schema WHERE type = 'table' AND name NOT GLOB "
                              "'_debros_*' ORDER BY name)";
    assert_string_equal(fixture_rows(&f, "copy", sql), wanted);
    assert_string_equal(fixture_rows(&follower, "copy", sql), wanted);
    assert_string_equal(fixture_rows(&follower, "copy", "PRAGMA integrity_check"), "ok");
}

static void assert_refused(debros_value id)
{
    assert_int_equal(restore_to("copy", id), DEBROS_ESQL);
    assert_tables(DBR_SCRIPT_RESTORING);
}

static size_t count_key(const char *key)
{
    const debros_value param = dbr_sql_blob(key, strlen(key));
    assert_int_equal(ask("copy", DBR_CMD_KV_GET, &param, 1), 0);
    return f.query->reply->results[0].n_rows;
}

static void the_namespace_keeps_its_keys_and_its_requests(void **state)
{
    (void)state;
    const debros_value params[] = {dbr_sql_blob("own", 3), dbr_sql_blob("v", 1)};
    const debros_statement create = {DBR_COMMAND(DBR_CMD_KV_PUT), params, 2};
    struct dbr_sql_transaction early = fixture_transaction(&f, "copy", &create, 1);
    assert_int_equal(run(&early), 0);
    uint64_t index = f.job->outcomes->reply->index;
    put("default", "saved");
    back_up();
    assert_tables(DBR_SCRIPT_RESTORING); /* readers have the old schema */
    assert_int_equal(restore_to("copy", upload()), 0);
    assert_tables(DBR_SCRIPT_RESTORING ",t");
    assert_int_equal(count_key("own"), 1);
    assert_int_equal(count_key("saved"), 0);
    assert_int_equal(run(&early), 0);
    assert_int_equal(f.job->outcomes->reply->index, index);
    assert_int_equal(run(&restoring), 0); /* it is not refused for its missing upload */
    put("copy", "later");
    fixture_reopen(&f);
    assert_int_equal(count_key("later"), 1);
    assert_string_equal(fixture_rows(&f, "copy", "SELECT length(a) FROM t"), "1200000");
}

static void streams_need_their_feature_level(void **state)
{
    (void)state;
    const debros_value params[] = {
        dbr_sql_text("s"), {.type = DEBROS_NULL}, {.type = DEBROS_NULL}};
    const debros_statement create = {DBR_COMMAND(DBR_CMD_STREAM_CREATE), params, 3};
    struct dbr_sql_transaction t = fixture_transaction(&f, "default", &create, 1);
    assert_int_equal(run(&t), 0);
    back_up();
    f.feature_level = DBR_FEATURE_STREAMS - 1;
    assert_refused(upload());
    f.feature_level = DBR_FEATURE_STREAMS;
    assert_int_equal(restore_to("copy", upload()), 0);
}

static void a_large_one_is_a_staged_change(void **state)
{
    may_stage = true;
    the_namespace_keeps_its_keys_and_its_requests(state);
}

static void a_write_that_loses_its_lane_leaves_nothing(void **state)
{
    (void)state;
    back_up();
    debros_value id = upload();
    struct dbr_apply_job *job = run_long("copy", id);
    job->type = DBR_APPLY_RELEASE;
    dbr_store_apply(f.store, job);
    dbr_apply_job_destroy(job);
    assert_refused(id);
    write_to("copy", "CREATE TABLE t(a)");
}

static void sign_again(const struct dbr_keypair *key, int64_t filled_by)
{
    struct dbr_backup_trailer decoded;
    assert_true(dbr_backup_trailer_decode(&decoded, dbr_bytes(trailer, sizeof(trailer))));
    decoded.filled_by = filled_by;
    dbr_backup_trailer_encode(trailer, &decoded, key);
}

static void only_the_signature_of_a_member_counts(void **state)
{
    (void)state;
    back_up();
    trailer[40] ^= 1; /* in the digest */
    assert_int_equal(begin_upload(), DEBROS_EINVAL);
    trailer[40] ^= 1;
    sign_again(&stranger, 0);
    assert_int_equal(begin_upload(), DEBROS_EINVAL);
    sign_again(&member, 0);
    write_to("_system", "UPDATE cluster SET value = value - 1 WHERE key = 'rules'");
    assert_int_equal(begin_upload(), DEBROS_EINVAL);
}

static void an_admin_of_all_namespaces_signs_for_itself(void **state)
{
    struct dbr_keypair other;
    (void)state;
    dbr_keypair_from_seed(&other, (const uint8_t[32]){3});
    back_up();
    may_sign = true;
    sign_again(&other, 0);
    assert_int_equal(begin_upload(), DEBROS_EINVAL);
    sign_again(&stranger, 0);
    assert_int_equal(restore_to("copy", upload()), 0);
    assert_tables(DBR_SCRIPT_RESTORING ",t");
    write_to("_system", "UPDATE cluster SET value = value - 1 WHERE key = 'rules'");
    assert_int_equal(begin_upload(), DEBROS_EINVAL);
}

/* Changes a text in the schema of the backup, as if another SQLite had written it. */
static void change_schema(const char *from, const char *to)
{
    struct dbr_backup_trailer changed = {.size = file.len, .filled_by = 1};
    struct dbr_backup_digest digest;
    for (size_t at = 0; at < DBR_PAGE_SIZE; at++) {
        if (memcmp(file.data + at, from, strlen(from)) == 0) {
            memcpy(file.data + at, to, strlen(from));
        }
    }
    dbr_page_seal(file.data, 1);
    assert_int_equal(dbr_backup_digest_init(&digest, file.len), 0);
    dbr_backup_digest_add(&digest, 0, file.data);
    dbr_backup_digest_add(&digest, DBR_BACKUP_PART, file.data + DBR_BACKUP_PART);
    assert_true(dbr_backup_digest_end(&digest, changed.digest));
    dbr_backup_digest_finish(&digest);
    dbr_backup_trailer_encode(trailer, &changed, &member);
}

static void only_our_modules_come_by_pages(void **state)
{
    (void)state;
    write_to("default", "CREATE VIRTUAL TABLE \"using\" USING \"fts4\"");
    back_up();
    change_schema("\"fts4\"", "dbstat");
    assert_refused(upload());
    change_schema("dbstat", "\"fts4\"");
    assert_int_equal(restore_to("copy", upload()), 0);
}

static void only_the_signed_pages_are_taken(void **state)
{
    (void)state;
    back_up();
    assert_int_equal(begin_upload(), 0);
    debros_value id = cell(0);
    assert_int_equal(send_part(id, 0), 0);
    assert_refused(id); /* a part is missing */
    id = upload();
    assert_int_equal(restore_to("default", id), DEBROS_ESQL);
    assert_int_equal(send_part(id, DBR_PAGE_SIZE), DEBROS_EINVAL);
    assert_refused(id);
    id = upload(); /* then a part comes again, with another row and a right checksum */
    uint8_t *page = file.data + (size_t)100 * DBR_PAGE_SIZE;
    page[500] ^= 1;
    dbr_page_seal(page, 101);
    assert_int_equal(send_part(id, 0), 0);
    assert_refused(id);
}

static void it_overwrites_nothing(void **state)
{
    (void)state;
    back_up();
    debros_value id = upload();
    write_to("copy", "CREATE TABLE mine(a)");
    assert_int_equal(restore_to("copy", id), DEBROS_ESQL);
    write_to("copy", "DROP TABLE " DBR_SCRIPT_RESTORING);
    assert_int_equal(restore_to("copy", upload()), DEBROS_ESQL);
    assert_tables("mine");
}

static void expressions_of_another_sqlite_are_indexed_anew(void **state)
{
    (void)state;
    write_to("default", "CREATE INDEX by_length ON t(length(a))");
    back_up();
    change_schema("length(a)", "typeof(a)");
    assert_int_equal(restore_to("copy", upload()), 0);
    assert_tables(DBR_SCRIPT_RESTORING ",t"); /* with integrity_check */
}

static void other_abs(sqlite3_context *context, int n, sqlite3_value **values)
{
    (void)n;
    sqlite3_result_value(context, values[0]);
}

static void a_broken_index_does_not_come_back_as_a_good_one(void **state)
{
    (void)state;
    f.store->config.budget_ms = NULL; /* so each write fills the indexes itself */
    write_to("default", "CREATE TABLE d AS SELECT -1 AS a UNION ALL SELECT 1");
    struct dbr_db *db = dbr_namespace_find(f.store, "default")->db;
    db->build = 1;
    (void)sqlite3_create_function(db->sql, "abs", 1, SQLITE_UTF8 | SQLITE_DETERMINISTIC,
                                  NULL, other_abs, NULL, NULL);
    write_to("default", "CREATE UNIQUE INDEX i ON d(abs(a))");
    db->is_outdated = true;
    write_to("default", "CREATE TABLE other(a)");
    f.store->config.budget_ms = staging_clock;
    back_up();
    assert_refused(upload());
    write_to("default", "DROP INDEX i");
    back_up();
    assert_int_equal(restore_to("copy", upload()), 0);
}

static void it_keeps_the_limits(void **state)
{
    (void)state;
    back_up();
    limits = (struct dbr_statement_limits){.time_ms = 1000, .temp = file.len - 1};
    assert_int_equal(begin_upload(), DEBROS_ELIMIT);
    limits.temp = file.len;
    dbr_namespace_find(f.store, "copy")->max_size = 1000000;
    assert_refused(upload());
    limits = (struct dbr_statement_limits){0};
    sim_disk_set_size(f.disk, sim_disk_used(f.disk) + file.len + file.len / 2);
    assert_int_equal(begin_upload(), DEBROS_ENOSPC);
    sim_disk_set_size(f.disk, 0);
}

static void an_abandoned_upload_ends(void **state)
{
    (void)state;
    back_up();
    uint64_t used = sim_disk_used(f.disk);
    (void)upload();
    (void)upload();
    assert_int_equal(begin_upload(), DEBROS_EBUSY);
    fixture_now += DBR_BACKUP_KEEP_MS;
    assert_false(dbr_backups_expire(f.store));
    assert_int_equal(sim_disk_used(f.disk), used);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_namespace_keeps_its_keys_and_its_requests, up,
                                        down),
        cmocka_unit_test_setup_teardown(streams_need_their_feature_level, up, down),
        cmocka_unit_test_setup_teardown(a_large_one_is_a_staged_change, up, down),
        cmocka_unit_test_setup_teardown(a_write_that_loses_its_lane_leaves_nothing, up,
                                        down),
        cmocka_unit_test_setup_teardown(only_the_signature_of_a_member_counts, up, down),
        cmocka_unit_test_setup_teardown(an_admin_of_all_namespaces_signs_for_itself, up,
                                        down),
        cmocka_unit_test_setup_teardown(only_our_modules_come_by_pages, up, down),
        cmocka_unit_test_setup_teardown(only_the_signed_pages_are_taken, up, down),
        cmocka_unit_test_setup_teardown(it_overwrites_nothing, up, down),
        cmocka_unit_test_setup_teardown(expressions_of_another_sqlite_are_indexed_anew,
                                        up, down),
        cmocka_unit_test_setup_teardown(it_keeps_the_limits, up, down),
        cmocka_unit_test_setup_teardown(an_abandoned_upload_ends, up, down),
        cmocka_unit_test_setup_teardown(a_broken_index_does_not_come_back_as_a_good_one,
                                        up, down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
