/* A member lives through random events. The judge knows the true time, and what each
 * file contains. It knows nothing of ranks. */
#include "test.h"

#include <inttypes.h>

#include "base/rng.h"
#include "runtime/backup/retention.h"
#include "sample.h"

#define SEEDS     1000
#define STEPS     600
#define MINUTE_MS UINT64_C(60000)
#define HOUR_MS   (60 * MINUTE_MS)
#define YEAR_MS   (8760 * HOUR_MS)

enum event {
    RESTART,
    REBOOT,
    JUMP,
    TENANT,
    RESTORE,
    NEW_DATA,
    LOST_FILE,
    LOST_RECORD,
    EVENTS
};

struct file {
    uint64_t made_ms;
    uint64_t data; /* changes with the origin, and when the record is lost */
    bool is_good;
    bool exists;
};

struct world {
    uint64_t seed;
    struct dbr_rng rng;
    unsigned events; /* a bit for each one that can happen */
    uint64_t true_ms;
    uint64_t booted_ms;
    struct dbr_retention_time clocks;
    struct dbr_retention_policy policy;
    struct dbr_retention_origin origin;
    uint64_t data;
    bool is_restoring;
    struct dbr_retention record;
    struct dbr_buf saved;
    struct file files[STEPS];
    size_t n_files;
};

static void require(const struct world *w, bool holds, const char *what)
{
    if (!holds) {
        fail_msg("seed %" PRIu64 ", minute %" PRIu64 ": %s", w->seed,
                 w->true_ms / MINUTE_MS, what);
    }
}

static bool can_happen(const struct world *w, enum event event)
{
    return (w->events >> event & 1) != 0;
}

static void pass(struct world *w, uint64_t ms)
{
    w->true_ms += ms;
    w->clocks.wall_ms += ms;
    w->clocks.monotonic_ms += ms;
}

static void restart(struct world *w)
{
    dbr_retention_finish(&w->record);
    int err = dbr_retention_decode(&w->record, dbr_bytes(w->saved.data, w->saved.len));
    assert_int_equal(err, w->saved.len > 0 ? 0 : DEBROS_EPROTO);
}

static void happen(struct world *w, enum event event)
{
    static const uint32_t intervals[] = {0, 1000, 7 * MINUTE_MS, UINT32_MAX};
    uint64_t dice = dbr_rng_below(&w->rng, 12);
    if (event == RESTART) {
        restart(w);
    } else if (event == REBOOT) {
        pass(w, dice * 10 * MINUTE_MS);
        w->clocks.monotonic_ms = 0;
        w->booted_ms = w->true_ms;
        restart(w);
    } else if (event == JUMP) {
        w->clocks.wall_ms =
            50 * YEAR_MS + w->true_ms + dice / 2 * (dice % 2 ? YEAR_MS : 20 * MINUTE_MS);
    } else if (event == TENANT) {
        w->policy.own_interval_ms = intervals[dice % 4];
    } else if (event == RESTORE && dice < 3) {
        w->is_restoring = !w->is_restoring;
    } else if (event == NEW_DATA && dice == 0) {
        w->data++;
        w->origin.cluster_id[0] ^= w->data % 3 == 0;
        w->origin.created += w->data % 3 == 1;
        w->origin.groups += w->data % 3 == 2;
    } else if (event == LOST_FILE && dice < w->n_files) {
        w->files[w->n_files - 1 - dice].exists = false;
    } else if (event == LOST_RECORD && dice == 0) {
        w->data++;
        dbr_buf_clear(&w->saved);
        restart(w);
    }
}

/* Enough later copies stay. And until the promise ends, an earlier one stays too, so that
 * a mistake of that time can be undone. */
static void judge_deletion(const struct world *w, const struct file *gone)
{
    size_t n_later = 0;
    uint64_t gap_ms = UINT64_MAX;
    for (const struct file *f = w->files; f < w->files + w->n_files; f++) {
        if (f->exists && f->data == gone->data && (f->is_good || !gone->is_good)) {
            n_later += f > gone;
            gap_ms = f < gone ? gone->made_ms - f->made_ms : gap_ms;
        }
    }
    require(w, gone->data == w->data, "a file of other data is deleted");
    require(w, n_later >= w->policy.keep, "too few later copies stay");
    bool is_promised = w->true_ms - gone->made_ms < (w->policy.keep - 1) * HOUR_MS;
    if (is_promised && gone->is_good && !can_happen(w, LOST_FILE)) {
        bool has_true_clocks = !can_happen(w, JUMP);
        require(w, gap_ms != UINT64_MAX, "the promise is broken");
        require(w, !has_true_clocks || gap_ms < HOUR_MS, "an interval has lost its file");
    }
}

static void judge_folder(const struct world *w)
{
    size_t n = 0;
    uint64_t last_ms = 0;
    for (const struct file *f = w->files; f < w->files + w->n_files; f++) {
        if (f->exists && f->data == w->data) {
            n++;
            last_ms = f->made_ms;
        }
    }
    if (can_happen(w, JUMP) && last_ms < w->booted_ms) {
        last_ms = w->booted_ms; /* no clock knows how long the machine was off */
    }
    require(w, n > 0 && w->true_ms - last_ms < HOUR_MS, "the backups have stopped");
    size_t sets = 1U + (can_happen(w, TENANT) ? 1U : 0U) +
                  (can_happen(w, JUMP) || can_happen(w, REBOOT) ? 1U : 0U);
    sets *= can_happen(w, RESTORE) ? 2 : 1;
    require(w, n <= sets * w->policy.keep, "too many files stay");
}

/* What api/backup/auto_backup.c does. */
static void look(struct world *w)
{
    struct dbr_retention *r = &w->record;
    dbr_retention_advance(r, w->clocks);
    (void)dbr_retention_set_origin(r, &w->origin);
    for (size_t i = r->n_files; i-- > 0;) {
        if (!w->files[r->files[i].fingerprint].exists) {
            dbr_retention_forget(r, i);
        }
    }
    if (dbr_retention_wait_ms(r, &w->policy) > 0) {
        return;
    }
    dbr_retention_add(r, &w->policy, w->is_restoring)->fingerprint = w->n_files;
    w->files[w->n_files++] = (struct file){w->true_ms, w->data, !w->is_restoring, true};
    dbr_buf_clear(&w->saved);
    dbr_retention_encode(&w->saved, r);
    (void)dbr_retention_mark(r, w->policy.keep);
    for (size_t i = 0; i < r->n_files; i++) {
        w->files[r->files[i].fingerprint].exists = !r->files[i].may_go;
    }
    for (size_t i = 0; i < r->n_files; i++) {
        if (r->files[i].may_go) {
            judge_deletion(w, &w->files[r->files[i].fingerprint]);
        }
    }
}

static void finish(struct world *w)
{
    dbr_retention_finish(&w->record);
    dbr_buf_finish(&w->saved);
}

static void no_event_breaks_the_promise(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < SEEDS; seed++) {
        struct world w = {.seed = seed,
                          .events = (unsigned)seed % (1U << EVENTS),
                          .clocks.wall_ms = 50 * YEAR_MS,
                          .policy.node_interval_ms = HOUR_MS};
        dbr_rng_seed(&w.rng, seed);
        w.policy.keep = 1 + (uint32_t)dbr_rng_below(&w.rng, 5);
        for (int step = 0; step < STEPS; step++) {
            pass(&w, dbr_rng_below(&w.rng, 10) * MINUTE_MS);
            for (enum event event = 0; event < EVENTS; event++) {
                if (can_happen(&w, event) && dbr_rng_below(&w.rng, 8) == 0) {
                    happen(&w, event);
                }
            }
            look(&w);
            judge_folder(&w);
        }
        bool is_calm = (w.events & ~(1U << RESTART | 1U << REBOOT)) == 0;
        require(&w, !is_calm || w.n_files <= 1 + w.true_ms / HOUR_MS, "too many backups");
        finish(&w);
    }
}

static void a_shorter_interval_of_the_namespace_waits_for_the_promise(void **state)
{
    (void)state;
    struct world w = {.policy = {.own_interval_ms = HOUR_MS, .keep = 1}};
    look(&w);
    w.policy.own_interval_ms = 1000;
    for (int minute = 1; minute <= 60; minute++) {
        assert_true(w.files[0].exists);
        pass(&w, MINUTE_MS);
        look(&w);
    }
    assert_int_equal(w.n_files, 61);
    assert_false(w.files[0].exists);
    finish(&w);
}

static void the_uptime_of_another_machine_proves_nothing(void **state)
{
    (void)state;
    struct world w = {.policy = {.node_interval_ms = HOUR_MS, .keep = 1}};
    for (int i = 0; i < 5; i++) {
        look(&w);
        w.clocks.monotonic_ms += YEAR_MS;
        restart(&w);
    }
    assert_true(w.files[0].exists);
    finish(&w);
}

static void a_clock_that_is_set_back_over_a_reboot_makes_a_backup_due(void **state)
{
    (void)state;
    struct world w = {.clocks = {YEAR_MS, HOUR_MS},
                      .policy = {.node_interval_ms = HOUR_MS, .keep = 1}};
    look(&w);
    w.clocks = (struct dbr_retention_time){0};
    restart(&w);
    look(&w);
    assert_true(w.files[0].exists && w.files[1].exists);
    finish(&w);
}

static void a_damaged_record_knows_no_file(void **state)
{
    (void)state;
    struct world w = {.policy = {.node_interval_ms = HOUR_MS, .keep = 1}};
    look(&w);
    for (size_t i = 0; i < w.saved.len; i++) {
        struct dbr_retention r;
        assert_int_equal(dbr_retention_decode(&r, dbr_bytes(w.saved.data, i)),
                         DEBROS_EPROTO);
        w.saved.data[i] ^= 1;
        assert_int_equal(dbr_retention_decode(&r, dbr_bytes(w.saved.data, w.saved.len)),
                         DEBROS_EPROTO);
        assert_int_equal(r.n_files, 0);
        w.saved.data[i] ^= 1;
    }
    finish(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST_THREAD_SOAK(cmocka_unit_test(no_event_breaks_the_promise)),
        cmocka_unit_test(a_shorter_interval_of_the_namespace_waits_for_the_promise),
        cmocka_unit_test(the_uptime_of_another_machine_proves_nothing),
        cmocka_unit_test(a_clock_that_is_set_back_over_a_reboot_makes_a_backup_due),
        cmocka_unit_test(a_damaged_record_knows_no_file),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
