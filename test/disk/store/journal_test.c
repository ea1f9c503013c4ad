/* Random changes of _system. What a store learns from the journal must be what it would
 * read from all rows. */
#include <stdio.h>

#include "access/access.h"
#include "leading.h"
#include "store/internal.h"

#define NAMES 6U
#define STEPS 600
#define PEER  "':12D3KooWD3eckifWpRn9wQpMG9R9hX3sD158z7EqHWmweQAJU5S'"
/* One key gets few grants, and the other one many. */
#define FEW  "'may:' || ?1 || " PEER " || 'A'"
#define MANY "'may:' || ?1 || (debros_index() % 7) || " PEER " || 'B'"

static const char *const names[NAMES] = {"a", "b", "c", "d", "a-", "a~00"};
static const char *const changes[] = {
    ("REPLACE INTO cluster VALUES(" FEW ", 'reader 1 ann ')"),
    ("REPLACE INTO cluster VALUES(" FEW ", 'admin@' || debros_index() || ' 1 bob note')"),
    ("REPLACE INTO cluster VALUES(" MANY ", 'writer 1 ann ')"),
    ("DELETE FROM cluster WHERE key IN (" FEW ", " MANY ")"),
    "DELETE FROM cluster WHERE key GLOB 'may:*A' AND ?1 <> ''",
    "INSERT OR IGNORE INTO namespaces VALUES(?1, debros_index())",
    "INSERT OR IGNORE INTO namespaces VALUES(?1, 1)",
    "DELETE FROM namespaces WHERE name = ?1",
    "REPLACE INTO cluster VALUES('at:' || ?1, debros_index())",
    "DELETE FROM cluster WHERE key = 'at:' || ?1",
    "REPLACE INTO cluster VALUES('ns:' || ?1 || ':max_size', debros_index() << 20)",
    "REPLACE INTO cluster VALUES('ns:' || ?1 || ':read_only', 1)",
    "REPLACE INTO cluster VALUES('ns:' || ?1 || ':partitions', 2)",
    "REPLACE INTO cluster VALUES('ns:' || ?1 || ':moving', debros_index())",
    "UPDATE cluster SET value = value + 2 WHERE key IN ('copied', 'at:' || ?1)",
    "DELETE FROM cluster WHERE key GLOB 'ns:' || ?1 || ':*'",
    "DELETE FROM cluster WHERE key GLOB '*:[mp][oa][vr]*' AND ?1 <> ''"};

struct replica {
    struct fixture f;
    struct dbr_access *access;
    size_t n_patches;
};

static struct replica leader;
static struct replica follower;
static bool has_hashed_grants;

static void open_replica(struct replica *r)
{
    fixture_init_default(&r->f);
    fixture_must(&r->f, "_system", "CREATE TABLE cluster(key TEXT PRIMARY KEY, value)");
    fixture_must(&r->f, "_system", "CREATE TABLE clients(peer TEXT PRIMARY KEY)");
    fixture_must(&r->f, "_system", "INSERT INTO cluster VALUES('copied', 1)");
    r->f.store->config.journal_from = 0;
}

static void compare_grants(const struct dbr_access *ours, const struct dbr_access *whole)
{
    assert_int_equal(HASH_COUNT(ours->keys), HASH_COUNT(whole->keys));
    assert_int_equal(ours->first_expiry, whole->first_expiry);
    for (const struct dbr_access_key *key = whole->keys; key != NULL;
         key = key->hh.next) {
        assert_int_equal(dbr_access_key(ours, &key->peer)->n_grants, key->n_grants);
        for (const struct dbr_grant *g = key->grants; g != NULL; g = g->next) {
            const struct dbr_grant *own = dbr_access_grant(ours, &key->peer, g->ns);
            assert_non_null(own);
            assert_true(own->rights == g->rights && own->expires == g->expires);
            assert_string_equal(own->by, g->by);
        }
        has_hashed_grants = has_hashed_grants || key->by_ns != NULL;
    }
}

static void compare_access(const struct dbr_access *ours, const struct dbr_access *whole)
{
    const size_t from = offsetof(struct dbr_access_namespace, created);
    assert_int_equal(HASH_COUNT(ours->namespaces), HASH_COUNT(whole->namespaces));
    assert_int_equal(ours->n_listed, whole->n_listed);
    assert_int_equal(ours->n_bytes, whole->n_bytes);
    assert_true(whole->n_bytes > 3 * sizeof(debros_value) * whole->n_listed);
    assert_int_equal(ours->copied, whole->copied);
    for (const struct dbr_access_namespace *ns = whole->namespaces; ns != NULL;
         ns = ns->hh.next) {
        const void *own = dbr_access_namespace(ours, dbr_bytes_str(ns->name));
        assert_non_null(own);
        assert_memory_equal((const char *)own + from, (const char *)ns + from,
                            sizeof(*ns) - from);
    }
}

static void list_registry(uint64_t out[NAMES][4], struct dbr_store *store)
{
    for (size_t i = 0; i < NAMES; i++) {
        const struct dbr_namespace *ns = dbr_namespace_find(store, names[i]);
        if (ns != NULL) {
            memcpy(out[i],
                   (uint64_t[]){ns->created, ns->max_size, ns->last_index, ns->visible},
                   sizeof(out[i]));
        }
    }
}

static void compare_registry(struct dbr_store *store)
{
    uint64_t ours[NAMES][4] = {{0}};
    uint64_t whole[NAMES][4] = {{0}};
    list_registry(ours, store);
    store->journal.registry = 0;
    assert_int_equal(dbr_namespaces_reload(store, NULL), 0);
    dbr_namespaces_publish(store);
    list_registry(whole, store);
    assert_memory_equal(ours, whole, sizeof(ours));
}

static void commit(struct replica *r, const struct dbr_apply_job *job)
{
    assert_int_equal(leading_commit(&r->f, job), 0);
    if (r->f.job->access->is_patch) {
        assert_true(dbr_access_patch(r->access, r->f.job->access));
        r->n_patches++;
    } else {
        dbr_access_destroy(r->access);
        r->access = r->f.job->access;
        r->f.job->access = NULL;
    }
    struct dbr_access *whole = dbr_store_access(r->f.store);
    compare_access(r->access, whole);
    compare_grants(r->access, whole);
    dbr_access_destroy(whole);
    compare_registry(r->f.store);
}

static struct dbr_apply_job *propose(const char *sql, const char *ns)
{
    struct fixture *f = &leader.f;
    const debros_value name = {.type = DEBROS_TEXT, .as.bytes = dbr_bytes_str(ns)};
    const debros_statement change = {sql, &name, 1};
    struct dbr_sql_transaction t = fixture_transaction(f, "_system", &change, 1);
    struct dbr_apply_job *job =
        leading_run_entry(f, fixture_entry_by(f->feature_level, f->index + 1, &t, 1));
    assert_int_equal(job->status, 0);
    return job;
}

static void commit_both(struct dbr_apply_job *job)
{
    commit(&leader, job);
    assert_string_equal(leader.f.job->outcomes->reply->detail, "");
    commit(&follower, job);
    dbr_apply_job_destroy(job);
}

static void patches_give_the_whole_table(void **state)
{
    struct dbr_rng rng;
    (void)state;
    dbr_rng_seed(&rng, 1);
    open_replica(&leader);
    open_replica(&follower);
    for (int i = 0; i < STEPS; i++) {
        const char *sql = changes[dbr_rng_below(&rng, DBR_COUNT(changes))];
        struct dbr_apply_job *job = propose(sql, names[dbr_rng_below(&rng, NAMES)]);
        if (i % 5 == 3) { /* a later request has seen it, and the log never gets it */
            assert_int_equal(dbr_namespaces_reload(leader.f.store, NULL), 0);
            dbr_apply_job_destroy(job);
        } else {
            commit_both(job);
        }
    }
    /* The journal forgets the first of these. */
    commit_both(propose("REPLACE INTO cluster WITH RECURSIVE n(i) AS (SELECT 0 UNION ALL "
                        "SELECT i + 1 FROM n LIMIT 300) "
                        "SELECT iif(i, 'copied', 'ns:' || ?1 || ':backup'), 1000 FROM n",
                        "default"));
    assert_true(leader.n_patches > STEPS / 3 && follower.n_patches > STEPS / 3);
    assert_true(has_hashed_grants);
    dbr_access_destroy(leader.access);
    dbr_access_destroy(follower.access);
    fixture_finish(&leader.f);
    fixture_finish(&follower.f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(patches_give_the_whole_table)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
