/* libraft behind its one door: what it is, and what becomes of a machine when it finds no
 * memory. */
#include "consensus/step.h"

#include <raft.h>
#include <stdlib.h>

#include "consensus/internal.h"
#include "fault.h"
#include "rig.h"

/* Later ones call themselves 0.22.1, too, but copy what this one takes. */
static void libraft_keeps_the_configuration_that_it_is_given(void **state)
{
    (void)state;
    struct raft r;
    struct raft_update update;
    struct raft_snapshot_metadata snapshot = {
        .index = 5, .term = 2, .configuration_index = 1};
    struct raft_event event = {
        .type = RAFT_START,
        .start = {.term = 2, .metadata = &snapshot, .start_index = 6}};
    raft_configuration_init(&snapshot.configuration);
    assert_int_equal(raft_configuration_add(&snapshot.configuration, 2, "n2", RAFT_VOTER),
                     0);
    assert_int_equal(raft_init(&r, NULL, NULL, 1, "n1"), 0);
    r.tracer = NULL;
    assert_int_equal(raft_step(&r, &event, &update), 0);
    assert_ptr_equal(r.configuration.servers, snapshot.configuration.servers);
    raft_close(&r, NULL);
}

/* A voter that was asked twice, before the election and in it, counts once in each. */
static void a_pre_vote_is_no_vote(void **state)
{
    (void)state;
    struct rig rig;
    rig_begin(&rig, 5, 0);
    rig_expire_until(&rig, DBR_CONSENSUS_CANDIDATE);
    assert_int_equal(rig_vote_result(&rig, 2, 2, true), 0);
    assert_int_equal(rig_vote_result(&rig, 3, 2, true), 0);
    assert_int_equal(rig_status(&rig).term, 2);
    assert_int_equal(rig_vote_result(&rig, 4, 2, true), 0); /* late */
    assert_int_equal(rig_vote_result(&rig, 5, 2, true), 0);
    assert_int_equal(rig_status(&rig).role, DBR_CONSENSUS_CANDIDATE);
    assert_int_equal(rig_vote_result(&rig, 2, 2, false), 0);
    assert_int_equal(rig_vote_result(&rig, 3, 2, false), 0);
    assert_int_equal(rig_status(&rig).role, DBR_CONSENSUS_LEADER);
    rig_finish(&rig);
}

/* Nobody else stands as long as it is heard: to step down would only cost time. */
static void a_leader_has_patience_with_slow_answers(void **state)
{
    (void)state;
    struct rig rig;
    rig_begin_leading(&rig, 3, 0);
    rig_wait(&rig, 1500);
    assert_int_equal(rig_status(&rig).role, DBR_CONSENSUS_LEADER);
    rig_wait(&rig, 1000);
    assert_int_equal(rig_status(&rig).role, DBR_CONSENSUS_FOLLOWER);
    rig_finish(&rig);
}

/* ---- A heap that is dirty, and fails for libraft, too ----------------------- */

#define DIRT 0xa5

static void *heap_malloc(void *data, size_t size)
{
    (void)data;
    void *memory = malloc(size);
    if (memory != NULL) {
        memset(memory, DIRT, size);
    }
    return memory;
}

static void *heap_calloc(void *data, size_t count, size_t size)
{
    (void)data;
    return calloc(count, size);
}

static void *heap_realloc(void *data, void *ptr, size_t size)
{
    (void)data;
    return realloc(ptr, size);
}

static void heap_free(void *data, void *ptr)
{
    (void)data;
    free(ptr);
}

static int use_heap(void **state)
{
    (void)state;
    static struct raft_heap heap = {.malloc = heap_malloc,
                                    .free = heap_free,
                                    .calloc = heap_calloc,
                                    .realloc = heap_realloc};
    raft_heap_set(&heap);
    return 0;
}

static int use_default_heap(void **state)
{
    (void)state;
    raft_heap_set_default();
    return 0;
}

/* Server 1 of three gets the message when its n-th allocation from then on fails, and all
 * later ones. Returns whether one did: then the machine goes on, or says why it does not.
 */
static bool is_short(struct rig *rig, const struct dbr_message *m, size_t n)
{
    struct dbr_buf out = {0};
    assert_int_equal(dbr_message_encode(&out, m, "n3"), 0);
    rig_forget(rig);
    fault_after(n);
    int rv = dbr_consensus_recv(rig->c, 3, test_view(out), rig->now);
    bool has_failed = fault_off();
    assert_true(rv == 0 || has_failed);
    dbr_buf_finish(&out);
    rig_drain(rig);
    if (rig_count(rig, DBR_CONSENSUS_FAILED) > 0) {
        const struct dbr_consensus_event *e = &rig_event(rig, DBR_CONSENSUS_FAILED, 0)->e;
        assert_true(has_failed);
        assert_int_equal(e->status, DEBROS_ENOMEM);
        assert_true(strlen(e->detail) > 0);
    } else {
        assert_int_equal(rig_append(rig, 2, 9, 1, 1, 1, 9, 1), 0);
        assert_int_equal(rig_status(rig).term, 9);
        assert_int_equal(rig_status(rig).last_index, 2);
    }
    return has_failed;
}

static void bytes_that_nobody_wrote_reach_neither_disk_nor_servers(void **state)
{
    (void)state;
    struct rig rig;
    rig_begin_leading(&rig, 3, 0);
    rig.slow = true;
    rig_forget(&rig);
    assert_int_equal(dbr_consensus_add(rig.c, 4, "new", rig.now), 0);
    rig_drain(&rig);
    debros_bytes written = rig_op(&rig, DBR_LOG_APPEND)->entries[0].data;
    debros_bytes sent = rig_sent(&rig, DBR_MESSAGE_APPEND)->e.data;
    assert_true(written.len > 0 && memchr(written.data, DIRT, written.len) == NULL);
    assert_true(sent.len > 0 && memchr(sent.data, DIRT, sent.len) == NULL);
    rig_finish(&rig);
}

static void no_memory_to_lead(void **state)
{
    (void)state;
    const struct dbr_message m = {
        .type = DBR_MESSAGE_VOTE_RESULT, .term = 2, .vote_result = {true, false}};
    bool more = true;
    size_t n = 0;
    for (; more; n++) {
        struct rig rig;
        rig_init(&rig, 3, 0);
        rig_entry(&rig, 1, "a"); /* libraft writes the first entry itself */
        assert_int_equal(rig_start(&rig), 0);
        rig_expire_until(&rig, DBR_CONSENSUS_CANDIDATE);
        assert_int_equal(rig_vote_result(&rig, 2, 2, true), 0);
        more = is_short(&rig, &m, n);
        rig_finish(&rig);
    }
    assert_true(n > 5);
}

static void no_memory_to_go_back_to_the_members_before(void **state)
{
    (void)state;
    const struct dbr_log_entry entry = {3, DBR_ENTRY_COMMAND, dbr_bytes("a", 1)};
    const struct dbr_message m = {
        .type = DBR_MESSAGE_APPEND, .term = 3, .append = {1, 1, 1, &entry, 1}};
    bool more = true;
    size_t n = 0;
    for (; more; n++) {
        struct rig rig;
        rig_init(&rig, 3, 0);
        struct dbr_buf change = rig_change(&rig, 3, DBR_SERVER_STANDBY);
        rig_entry(&rig, 1, "");
        rig.entries[1].type = DBR_ENTRY_CHANGE;
        rig.entries[1].data = test_view(change);
        assert_int_equal(rig_start(&rig), 0);
        more = is_short(&rig, &m, n);
        rig_finish(&rig);
        dbr_buf_finish(&change);
    }
    assert_true(n > 10);
}

static void no_memory_for_the_first_answer(void **state)
{
    (void)state;
    const struct dbr_log_entry entry = {3, DBR_ENTRY_COMMAND, dbr_bytes("a", 1)};
    const struct dbr_message m = {
        .type = DBR_MESSAGE_APPEND, .term = 3, .append = {7, 1, 1, &entry, 1}};
    bool more = true;
    size_t n = 0;
    for (; more; n++) {
        struct rig rig;
        rig_begin(&rig, 3, 0);
        more = is_short(&rig, &m, n);
        rig_finish(&rig);
    }
    assert_true(n > 3);
}

static void no_memory_to_install(void **state)
{
    (void)state;
    bool more = true;
    size_t n = 0;
    for (; more; n++) {
        struct rig rig;
        rig_begin(&rig, 3, 0);
        rig.slow = true;
        assert_int_equal(rig_install(&rig, 2, 3, 50, 2), 0);
        uint64_t seq = rig.last_seq;
        rig_forget(&rig);
        fault_after(n);
        dbr_consensus_log_done(rig.c, seq, rig.now);
        more = fault_off();
        rig_drain(&rig);
        /* All that may be lost is the answer. */
        assert_int_equal(rig_count(&rig, DBR_CONSENSUS_RESTORE) +
                             rig_count(&rig, DBR_CONSENSUS_FAILED),
                         1);
        rig_finish(&rig);
    }
    assert_true(n > 5);
}

static void no_memory_to_start(void **state)
{
    (void)state;
    for (int has_snapshot = 0; has_snapshot < 2; has_snapshot++) {
        bool more = true;
        size_t n = 0;
        for (; more; n++) {
            struct rig rig;
            rig_init(&rig, 1, 1); /* it elects itself */
            if (has_snapshot) {
                rig_snapshot(&rig, 10, 2);
            }
            fault_after(n);
            int rv =
                dbr_consensus_create(&rig.c, &rig.config, &rig.state, &rig.rng, rig.now);
            more = fault_off();
            /* All that may be lost is a message. */
            assert_true(rv == 0 || (more && rv == DEBROS_ENOMEM));
            rig_finish(&rig);
        }
        assert_true(n > 10);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(libraft_keeps_the_configuration_that_it_is_given),
        cmocka_unit_test(a_pre_vote_is_no_vote),
        cmocka_unit_test(a_leader_has_patience_with_slow_answers),
        cmocka_unit_test(bytes_that_nobody_wrote_reach_neither_disk_nor_servers),
        cmocka_unit_test(no_memory_to_lead),
        cmocka_unit_test(no_memory_for_the_first_answer),
        cmocka_unit_test(no_memory_to_go_back_to_the_members_before),
        cmocka_unit_test(no_memory_to_install),
        cmocka_unit_test(no_memory_to_start),
    };
    return cmocka_run_group_tests(tests, use_heap, use_default_heap);
}
