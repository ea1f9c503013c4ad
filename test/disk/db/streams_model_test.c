/* Random calls on one stream, beside a model. The model has no cursors, counts or bounds:
 * it keeps the fate of each message for each consumer, and looks at all of them.
 * DEBROS_STREAM_SEEDS and DEBROS_FIRST_SEED choose the seeds. */
#include "base/rng.h"
#include "lib/sample.h"
#include "streams_fixture.h"

#define STEPS     300
#define MESSAGES  (4 * STEPS + 1)
#define CONSUMERS 2
#define NEVER     INT64_MAX

enum fate { WAITING, OUT, DONE };

struct delivery {
    enum fate fate;
    int attempt;
    int gap;
    int64_t due_ms;
    char receipt[DBR_RECEIPT_SIZE];
    char earlier[DBR_RECEIPT_SIZE];
};

struct consumer {
    bool exists;
    int ack_wait_ms, attempts, max_pending;
    int untold;           /* losses */
    int64_t sleeps_until; /* a worker that waits for a wake-up */
    struct delivery of[MESSAGES];
};

static struct model {
    struct dbr_rng rng;
    int first, last;
    int keep_ms, max_messages;
    int ids[MESSAGES]; /* 0: none */
    int64_t times[MESSAGES];
    int n_dead, sum_dead;
    int n_effects;
    struct consumer consumers[CONSUMERS];
} m;

static struct {
    int gaps, dead, stale, late, duplicates, spared, alone;
} seen;

static int pick(int n)
{
    return (int)dbr_rng_below(&m.rng, (uint64_t)n);
}

static int count(const struct consumer *c, enum fate fate)
{
    int n = 0;
    for (int seq = m.first; seq <= m.last; seq++) {
        n += c->of[seq].fate == fate;
    }
    return n;
}

static bool has_woken(enum dbr_wake_kind kind)
{
    char key[DBR_WAKE_KEY_SIZE];
    const struct dbr_change *c = f.job->changes.first;
    while (c != NULL && !dbr_bytes_equal(c->key, dbr_wake_key(key, "s", kind))) {
        c = c->next;
    }
    return c != NULL;
}

/* ---- Messages ---------------------------------------------------------------------- */

/* A negative `keep_ms` is for ever. */
static bool delete_oldest(int keep_ms)
{
    bool is_old = keep_ms == 0 || (keep_ms > 0 && clock_ms - m.times[m.first] >= keep_ms);
    bool is_extra = m.max_messages > 0 && m.last - m.first >= m.max_messages;
    bool is_needed = false;
    for (const struct consumer *c = m.consumers; c < m.consumers + CONSUMERS; c++) {
        is_needed = is_needed || (c->exists && c->of[m.first].fate != DONE);
    }
    seen.spared += is_old && is_needed;
    if (m.first >= m.last || !(is_extra || (is_old && !is_needed))) {
        return false;
    }
    for (struct consumer *c = m.consumers; c < m.consumers + CONSUMERS; c++) {
        c->untold += c->of[m.first].fate != DONE ? 1 + c->of[m.first].gap : 0;
    }
    m.first++;
    return true;
}

static int delete_some(int keep_ms, int max)
{
    int n = 0;
    while (n < max && delete_oldest(keep_ms)) {
        n++;
    }
    return n;
}

/* The payload is its number. */
static void add_append(struct dbr_buf *script)
{
    int id = pick(2) * pick(30);
    int seq = m.first;
    while (seq <= m.last && (id == 0 || m.ids[seq] != id)) {
        seq++;
    }
    if (seq > m.last) {
        m.ids[++m.last] = id;
        m.times[m.last] = clock_ms;
    } else {
        seen.duplicates++;
    }
    if (pick(2) == 0) {
        dbr_buf_printf(script, "@stream.append s t %s +%d\n",
                       id != 0 ? TEXT("i%d", id) : "-", seq);
    } else {
        dbr_buf_printf(script,
                       "INSERT INTO debros_stream_s(id, payload) VALUES "
                       "('i' || nullif(%d, 0), '+%d')\n",
                       id, seq);
    }
}

static void append(void)
{
    struct dbr_buf script = {0};
    int before = m.last;
    bool fails = pick(8) == 0;
    for (int n = 1 + pick(2) * pick(4); n > 0; n--) {
        add_append(&script);
    }
    dbr_buf_printf(&script, "%s%c", fails ? "INSERT INTO effect VALUES (NULL)" : "", 0);
    assert_int_equal(run((const char *)script.data)->status, fails ? DEBROS_ESQL : 0);
    dbr_buf_finish(&script);
    m.last = fails ? before : m.last;
    assert_int_equal(has_woken(DBR_WAKE_READERS), m.last > before);
    (void)delete_some(m.keep_ms > 0 ? m.keep_ms : -1, 2 * (m.last - before));
}

static void trim(void)
{
    int keep_ms = 40 * pick(3);
    assert_int_equal(must(TEXT("@stream.trim s %d", keep_ms))->rows_affected,
                     delete_some(keep_ms, MESSAGES));
}

static void set_stream(void)
{
    m.keep_ms = 50 * pick(3);
    m.max_messages = pick(2) * pick(12);
    must(TEXT("@stream.create s %d -\n@stream.create s - %d", m.keep_ms, m.max_messages));
}

static void check_message(const debros_value *row, int seq)
{
    assert_int_equal(row[DBR_MESSAGE_SEQ].as.integer, seq);
    assert_int_equal(row[DBR_MESSAGE_TIME].as.integer, m.times[seq]);
    assert_true(dbr_bytes_equal(row[DBR_MESSAGE_PAYLOAD].as.bytes,
                                dbr_bytes_str(TEXT("+%d", seq))));
}

static void check_read(void)
{
    int after = pick(m.last + 2);
    size_t max = (size_t)pick(6);
    const debros_result *rows = ask(TEXT("@stream.read s %d %zu 9999", after, max));
    const debros_value *head = rows->cells;
    assert_int_equal(head[DBR_HEAD_FIRST_SEQ].as.integer, m.last > 0 ? m.first : 0);
    assert_int_equal(head[DBR_HEAD_LAST_SEQ].as.integer, m.last);
    assert_int_equal(head[DBR_HEAD_LAST_TIME].as.integer, m.times[m.last]);
    assert_int_equal(head[DBR_HEAD_AFTER_TIME].as.integer,
                     after >= m.first - 1 && after <= m.last ? m.times[after] : 0);
    assert_int_equal(head[DBR_HEAD_TRIMMED_TIME].as.integer, m.times[m.first - 1]);
    size_t n = 0;
    for (int seq = after < m.first ? m.first : after + 1; seq <= m.last && n < max;
         seq++) {
        assert_true(++n < rows->n_rows);
        check_message(&rows->cells[n * DBR_READ_COLUMNS], seq);
    }
    assert_int_equal(rows->n_rows, 1 + n);
}

/* ---- Consumers --------------------------------------------------------------------- */

static void set_consumer(int i)
{
    struct consumer *c = &m.consumers[i];
    int is_from_new = pick(2);
    if (c->exists && pick(3) == 0) {
        must(TEXT("@stream.drop s c%d", i));
        c->exists = false;
        return;
    }
    if (!c->exists) {
        memset(c, 0, sizeof(*c));
        for (int seq = 1; is_from_new && seq <= m.last; seq++) {
            c->of[seq].fate = DONE;
        }
    }
    c->exists = true;
    c->ack_wait_ms = 10 + 30 * pick(5);
    c->attempts = pick(4);
    c->max_pending = 1 + pick(2) * pick(9);
    must(TEXT("@consumer s c%d %d %d %d %d", i, is_from_new, c->ack_wait_ms, c->attempts,
              c->max_pending));
}

static void deliver(struct consumer *c, int seq, const debros_value *row)
{
    struct delivery *d = &c->of[seq];
    debros_bytes receipt = row[DBR_MESSAGE_RECEIPT].as.bytes;
    d->gap += c->untold;
    c->untold = 0;
    check_message(row, seq);
    assert_int_equal(row[DBR_MESSAGE_ATTEMPT].as.integer, ++d->attempt);
    assert_int_equal(row[DBR_MESSAGE_GAP].as.integer, d->gap);
    seen.gaps += d->gap;
    d->fate = OUT;
    d->due_ms = clock_ms + c->ack_wait_ms;
    memcpy(d->earlier, d->receipt, sizeof(d->earlier));
    (void)snprintf(d->receipt, sizeof(d->receipt), "%.*s", (int)receipt.len,
                   (const char *)receipt.data);
}

static void take(int i)
{
    struct consumer *c = &m.consumers[i];
    size_t max = 1 + (size_t)pick(4);
    unsigned long long number = dbr_rng_u64(&m.rng) >> 1U;
    debros_result told = *must(TEXT("@stream.take s c%d %llu %zu", i, number, max));
    const debros_result *rows =
        ask(TEXT("@stream.taken s c%d %llu %d %d", i, number, (int)told.rows_affected,
                 (int)told.last_insert_id));
    size_t n = 0;
    for (int seq = m.first; seq <= m.last; seq++) {
        struct delivery *d = &c->of[seq];
        bool is_due = d->fate == OUT && d->due_ms <= clock_ms;
        if (is_due && c->attempts > 0 && d->attempt >= c->attempts) {
            d->fate = DONE;
            c->untold += d->gap;
            m.n_dead++;
            m.sum_dead += seq;
        } else if (is_due || (d->fate == WAITING && count(c, OUT) < c->max_pending)) {
            bool is_last = is_due && d->attempt + 1 == c->attempts && c->attempts > 2;
            if (n == max || (is_last && n > 0)) {
                break;
            }
            seen.alone += is_last && max > 1;
            max = is_last ? 1 : max;
            assert_true(n < rows->n_rows);
            deliver(c, seq, &rows->cells[n++ * DBR_TAKEN_COLUMNS]);
        }
    }
    assert_int_equal(told.rows_affected, n);
}

static void use_receipt(struct consumer *c)
{
    struct delivery *d = &c->of[pick(m.last + 1)];
    for (int seq = m.last; seq >= m.first; seq--) {
        d = c->of[seq].fate == OUT && pick(3) != 0 ? &c->of[seq] : d;
    }
    const char *receipt = pick(6) == 0 ? d->earlier : d->receipt;
    bool counts = receipt == d->receipt && d->fate == OUT && d - c->of >= m.first;
    receipt = receipt[0] != '\0' ? receipt : "1-1-1";
    int way = pick(3);
    int in_ms = 60 * pick(3);
    const char *scripts[] = {
        TEXT("@stream.retry %s %d", receipt, in_ms), TEXT("@stream.ack %s", receipt),
        TEXT("INSERT INTO effect VALUES (1)\nINSERT INTO debros_ack VALUES ('%s')",
             receipt)};
    const struct dbr_sql_reply *reply = run(scripts[way]);
    assert_int_equal(reply->status, counts ? 0 : DEBROS_ECONFLICT);
    assert_int_equal(reply->reason, counts ? 0 : DEBROS_REASON_STALE_RECEIPT);
    seen.stale += !counts && receipt == d->earlier;
    if (counts) {
        seen.late += d->due_ms < clock_ms;
        d->due_ms = clock_ms + in_ms;
        d->fate = way == 0 ? OUT : DONE;
        m.n_effects += way == 2;
    }
}

/* A worker looks only after a wake-up, or when its time has come. It misses no work. */
static void check_waiting(int i)
{
    struct consumer *c = &m.consumers[i];
    int64_t work_at = count(c, WAITING) > 0 && count(c, OUT) < c->max_pending ? 0 : NEVER;
    for (const struct delivery *d = &c->of[m.first]; d <= &c->of[m.last]; d++) {
        work_at = d->fate == OUT && d->due_ms < work_at ? d->due_ms : work_at;
    }
    if (c->sleeps_until <= clock_ms || has_woken(DBR_WAKE_READERS) ||
        has_woken(DBR_WAKE_TAKERS)) {
        const debros_value *wait = ask(TEXT("@stream.look s c%d", i))->cells;
        c->sleeps_until = wait->type == DEBROS_NULL ? NEVER : clock_ms + wait->as.integer;
        assert_int_equal(c->sleeps_until == clock_ms, work_at <= clock_ms);
        c->sleeps_until = c->sleeps_until == clock_ms ? 0 : c->sleeps_until;
    }
    assert_true(c->sleeps_until <= work_at);
}

static void check_consumers(void)
{
    size_t n = 0;
    int n_pending = 0;
    for (int i = 0; i < CONSUMERS; i++) {
        const struct consumer *c = &m.consumers[i];
        if (c->exists) {
            const debros_value *row =
                &ask("@stream.list s")->cells[++n * DBR_LISTED_COLUMNS];
            assert_int_equal(row[DBR_LISTED_LAG].as.integer, count(c, WAITING));
            assert_int_equal(row[DBR_LISTED_PENDING].as.integer, count(c, OUT));
            n_pending += count(c, OUT);
            check_waiting(i);
        }
    }
    assert_rows("SELECT count(*), (SELECT count(*) FROM effect) FROM debros_pending",
                TEXT("%d|%d", n_pending, m.n_effects));
}

/* ---- Runs -------------------------------------------------------------------------- */

static void step(void)
{
    int i = pick(CONSUMERS);
    int what = pick(100);
    if (pick(100) == 0) {
        fixture_reopen(&f);
    }
    clock_ms += pick(50) == 0 ? -100 : 10 * pick(2);
    is_writer = what >= 10 && m.consumers[i].exists;
    if (what < 3) {
        set_stream();
    } else if (what < 6) {
        trim();
    } else if (!is_writer) {
        set_consumer(i);
    } else if (what < 28) {
        append();
    } else if (what < 60) {
        take(i);
    } else {
        use_receipt(&m.consumers[i]);
    }
    check_read();
    check_consumers();
}

static unsigned long long seed;

static void a_stream_does_what_the_model_does(void **state)
{
    const char *text = getenv("DEBROS_STREAM_SEEDS");
    unsigned long long n = text != NULL ? strtoull(text, NULL, 10) : 4;
    for (seed = test_first_seed(); seed < test_first_seed() + n; seed++) {
        memset(&m, 0, sizeof(m));
        m.first = 1;
        dbr_rng_seed(&m.rng, seed);
        (void)up(state);
        clock_ms = FIXTURE_TIME + pick(1000);
        must("CREATE TABLE effect(n NOT NULL)");
        set_stream();
        for (int i = 0; i < STEPS; i++) {
            step();
        }
        if (m.n_dead > 0) {
            assert_rows("SELECT count(*), sum(payload) FROM debros_stream_s_dead",
                        TEXT("%d|%d", m.n_dead, m.sum_dead));
        }
        seen.dead += m.n_dead;
        (void)down(state);
    }
    assert_true(n < 4 || (seen.gaps && seen.dead && seen.stale && seen.late &&
                          seen.duplicates && seen.spared && seen.alone));
}

/* ---- Clocks that fall -------------------------------------------------------------- */

#define WAITERS     6
#define ACK_WAIT_MS 30000
#define SLACK_MS    10000 /* as in the manual */

/* Its times are true ones, which the database never sees. */
struct waiter {
    int64_t since_ms, wait_ms, latest_ms;
    int take;
};

static void begin_wait(struct waiter *w, int64_t true_ms, int64_t wait_ms)
{
    *w = (struct waiter){true_ms, wait_ms, true_ms + 2 * wait_ms + SLACK_MS, w->take};
}

static void take_waiters(struct waiter *all, int64_t true_ms, int number)
{
    must(TEXT("@stream.take s c %d %d", number, WAITERS));
    const debros_result *rows = ask(TEXT("@stream.taken s c %d %d 1", number, WAITERS));
    for (size_t i = 0; i < rows->n_rows; i++) {
        struct waiter *w = &all[rows->cells[i * DBR_TAKEN_COLUMNS].as.integer - 1];
        assert_true(true_ms >= w->since_ms + w->wait_ms);
        w->take = number;
        begin_wait(w, true_ms, ACK_WAIT_MS);
    }
}

static void after_a_fall_no_wait_is_short_or_endless(void **state)
{
    (void)state;
    struct waiter all[WAITERS] = {0};
    int64_t true_ms = 0;
    clock_ms = FIXTURE_TIME;
    seed = test_first_seed();
    dbr_rng_seed(&m.rng, seed);
    must(TEXT("@stream.create s 0 -\n@consumer s c 0 %d 0 -", ACK_WAIT_MS));
    for (int i = 0; i < WAITERS; i++) {
        must("@stream.append s t - x");
    }
    for (int i = 0; i < 5000; i++) {
        int passed_ms = pick(1 + pick(3000));
        int fall_ms = i > 0 && pick(10) == 0 ? 2000 << pick(1 + pick(20)) : 0;
        true_ms += passed_ms;
        clock_ms += passed_ms - fall_ms;
        for (struct waiter *w = all; fall_ms > 0 && w < all + WAITERS; w++) {
            w->latest_ms = true_ms + 2 * (w->wait_ms + SLACK_MS);
        }
        if (i > 0 && pick(fall_ms > 0 ? 2 : 6) == 0) {
            int k = pick(WAITERS);
            char receipt[DBR_RECEIPT_SIZE];
            struct dbr_receipt r = {.consumer = 1, .seq = k + 1, .take = all[k].take};
            (void)dbr_receipt_write(receipt, r);
            begin_wait(&all[k], true_ms, pick(4 * ACK_WAIT_MS));
            must(TEXT("@stream.retry %s %d", receipt, (int)all[k].wait_ms));
        }
        if (ask("@stream.look s c")->cells->as.integer == 0) {
            take_waiters(all, true_ms, i);
        }
        int64_t sleep_ms = ask("@stream.look s c")->cells->as.integer;
        for (const struct waiter *w = all; w < all + WAITERS; w++) {
            assert_true(sleep_ms > 0 && true_ms + sleep_ms <= w->latest_ms);
        }
    }
    must("@stream.drop s c");
    assert_rows("SELECT count(*) FROM debros_streams", "1");
}

/* A machine without a battery starts in 1970. */
static void a_clock_that_returns_leaves_a_delay(void **state)
{
    (void)state;
    static const int64_t falls_ms[] = {3000, 7000, 12000, 600000, FIXTURE_TIME};
    for (size_t i = 0; i < DBR_COUNT(falls_ms); i++) {
        clock_ms = 2 * FIXTURE_TIME; /* an earlier fall must not matter */
        must("@stream.create s 0 -\n@consumer s c 0 - 0 -\n@stream.append s t - x\n"
             "@stream.take s c 5 1");
        clock_ms = FIXTURE_TIME;
        must("@stream.take s c 6 1\n@stream.ack 1-1-5\n@stream.append s t - x\n"
             "@stream.take s c 7 1\n@stream.retry 1-2-7 60000");
        for (int ms = 0; ms <= 60000; ms += 1000) {
            clock_ms = FIXTURE_TIME + ms - (ms < 20000 ? falls_ms[i] : 0);
            assert_int_equal(must("@stream.take s c 8 1")->rows_affected, ms == 60000);
        }
        must("@stream.drop s -");
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_stream_does_what_the_model_does),
        cmocka_unit_test_setup_teardown(after_a_fall_no_wait_is_short_or_endless, up,
                                        down),
        cmocka_unit_test_setup_teardown(a_clock_that_returns_leaves_a_delay, up, down),
    };
    int n_failed = cmocka_run_group_tests(tests, NULL, NULL);
    if (n_failed != 0) {
        print_error("DEBROS_FIRST_SEED=%llu\n", seed);
    }
    return n_failed;
}
