/* Another program harms each file of an open log, in each way. The oracle is a start from
 * a copy of the disk. */
#include "log/internal.h"
#include "log_fixture.h"

#define SEGMENTS 12 /* more than one look checks */

enum harm {
    NONE,
    DELETE,
    CUT,
    REPLACE,
    HALVE,
    OLDER_COPY,
    HARMS,
    FLIP /* only a read finds it */
};

struct rig {
    struct sim_disk *disk;
    struct dbr_log *log;
};

static void write_op(struct rig *rig, const struct dbr_log_op *op)
{
    assert_int_equal(dbr_log_write(rig->log, op, NULL), 0);
}

static void append(struct rig *rig)
{
    static const uint8_t data[500] = {1};
    struct dbr_log_entry entry = {1, DBR_ENTRY_COMMAND, {data, sizeof(data)}};
    write_op(rig, &(struct dbr_log_op){.type = DBR_LOG_APPEND,
                                       .index = rig->log->head.next,
                                       .entries = &entry,
                                       .n_entries = 1});
}

static void snapshot(struct rig *rig, uint64_t keep_from)
{
    write_op(rig, &(struct dbr_log_op){.type = DBR_LOG_SNAPSHOT,
                                       .index = rig->log->head.next - 1,
                                       .term = 1,
                                       .keep_from = keep_from,
                                       .configuration_index = 1,
                                       .configuration = dbr_bytes_str("c")});
}

static struct rig start(void)
{
    struct rig rig = {.disk = sim_disk_create(1)};
    assert_int_equal(
        dbr_log_open(&rig.log, sim_disk_fs(rig.disk), LOG_SEGMENT, NULL, NULL), 0);
    while (rig.log->n_segments < SEGMENTS) {
        append(&rig);
    }
    return rig;
}

static void finish(struct rig *rig)
{
    dbr_log_close(rig->log);
    sim_disk_destroy(rig->disk);
}

static int note_record(void *offsets, const struct dbr_record *record)
{
    size_t *at = offsets;
    at[0] = at[1];
    at[1] += record->size;
    return 0;
}

/* The size of the file, if it is no segment. It unmasks the content. */
static size_t newest_record_of(const char *path, struct dbr_buf *content)
{
    uint64_t number = 0;
    size_t offsets[2] = {0};
    struct dbr_segment_end end;
    if (!dbr_log_parse_name(&number, strchr(path, '/') + 1)) {
        return content->len;
    }
    debros_bytes written = dbr_segment_unmask(content->data, content->len);
    assert_int_equal(dbr_segment_scan(&end, written, number, true, note_record, offsets),
                     0);
    return offsets[0];
}

static void harm_file(struct rig *rig, const char *path, enum harm harm)
{
    struct dbr_fs *fs = sim_disk_fs(rig->disk);
    struct dbr_file *file = NULL;
    struct dbr_buf content = {0};
    assert_int_equal(dbr_fs_read_file(fs, path, &content, SIZE_MAX), 0);
    if (harm == DELETE) {
        assert_int_equal(fs->ops->remove(fs, path), 0);
    } else if (harm == CUT || harm == HALVE) {
        assert_int_equal(fs->ops->open(fs, &file, path, 0), 0);
        assert_int_equal(fs->ops->truncate(fs, file, harm == CUT ? 0 : content.len / 2),
                         0);
        fs->ops->close(fs, file);
    } else if (harm == OLDER_COPY) {
        size_t len = 0;
        uint8_t *data = sim_disk_data(rig->disk, path, &len);
        size_t end = newest_record_of(path, &content);
        memset(data + end, 0, len - end);
    } else if (harm == FLIP) {
        size_t len = 0;
        sim_disk_data(rig->disk, path, &len)[1000] ^= 1;
    } else if (harm == REPLACE) {
        assert_int_equal(
            dbr_fs_write_file(fs, path, dbr_bytes(content.data, content.len)), 0);
    }
    dbr_buf_finish(&content);
}

static bool starts_with_all_entries(struct rig *rig)
{
    struct sim_disk *copy = sim_disk_clone(rig->disk, 1);
    struct dbr_log *log = NULL;
    bool is_whole = dbr_log_open(&log, sim_disk_fs(copy), LOG_SEGMENT, NULL, NULL) == 0 &&
                    log->head.next == rig->log->head.next;
    dbr_log_close(log);
    sim_disk_destroy(copy);
    return is_whole;
}

static struct dbr_log_loss look_at_all(struct rig *rig)
{
    for (int i = 0; i < SEGMENTS; i++) {
        (void)dbr_log_look(rig->log);
    }
    return dbr_log_look(rig->log);
}

/* The log takes an entry before it looks, and some more behind that. */
static void try_harm(const char *path, enum harm harm, int n_more)
{
    struct rig rig = start();
    assert_false(look_at_all(&rig).is_lost);
    harm_file(&rig, path, harm);
    append(&rig);
    (void)look_at_all(&rig);
    for (int i = 0; i < n_more; i++) {
        append(&rig);
    }
    struct dbr_log_loss loss = look_at_all(&rig);
    if (!loss.is_lost && !starts_with_all_entries(&rig)) {
        fail_msg("harm %d to %s was not found", (int)harm, path);
    }
    assert_true(harm != NONE || !loss.is_lost);
    if (loss.is_lost && strcmp(path, DBR_LOG_VOTE_PATH) != 0) {
        snapshot(&rig, loss.below);
        assert_false(look_at_all(&rig).is_lost);
        assert_true(starts_with_all_entries(&rig));
    }
    finish(&rig);
}

static void each_harm_is_found_and_a_snapshot_ends_that_of_a_segment(void **state)
{
    (void)state;
    for (int n_more = 0; n_more <= 10; n_more += 10) {
        for (enum harm harm = NONE; harm < HARMS; harm++) {
            char path[DBR_PATH_MAX];
            for (uint64_t number = 1; number <= SEGMENTS; number++) {
                dbr_log_path(path, number);
                try_harm(path, harm, n_more);
            }
            try_harm(DBR_LOG_VOTE_PATH, harm, n_more);
            try_harm(DBR_LOG_FOLDER "/spare", harm, n_more);
        }
    }
}

static void put_back(struct rig *rig, const char *path, const struct dbr_buf *older,
                     bool is_in_place)
{
    size_t len = 0;
    if (is_in_place) {
        memcpy(sim_disk_data(rig->disk, path, &len), older->data, older->len);
    } else {
        debros_bytes content = dbr_bytes(older->data, older->len);
        assert_int_equal(dbr_fs_write_file(rig->log->fs, path, content), 0);
    }
}

static void start_again(struct rig *rig)
{
    dbr_log_close(rig->log);
    assert_int_equal(
        dbr_log_open(&rig->log, sim_disk_fs(rig->disk), LOG_SEGMENT, NULL, NULL), 0);
}

/* Behind the copy, the log is idle, goes on in that segment, or begins a new one. */
static void an_older_copy_of_the_last_segment_is_found(void **state)
{
    (void)state;
    static const int n_more[] = {0, 1, 10};
    for (size_t form = 0; form < 4 * DBR_COUNT(n_more); form++) {
        struct rig rig = start();
        struct dbr_buf older = {0};
        char path[DBR_PATH_MAX];
        dbr_log_path(path, SEGMENTS);
        assert_int_equal(dbr_fs_read_file(rig.log->fs, path, &older, SIZE_MAX), 0);
        append(&rig);
        if ((form & 1) != 0) {
            start_again(&rig);
        } else {
            assert_false(dbr_log_look(rig.log).is_lost);
        }
        put_back(&rig, path, &older, (form & 2) != 0);
        for (int i = 0; i < n_more[form / 4]; i++) {
            append(&rig);
        }
        assert_true(look_at_all(&rig).is_lost);
        dbr_buf_finish(&older);
        finish(&rig);
    }
}

static void a_removed_segment_that_returns_goes_again(void **state)
{
    (void)state;
    struct rig rig = start();
    struct dbr_buf older = {0};
    char path[DBR_PATH_MAX];
    dbr_log_path(path, 1);
    assert_int_equal(dbr_fs_read_file(rig.log->fs, path, &older, SIZE_MAX), 0);
    snapshot(&rig, rig.log->segments[2].next);
    put_back(&rig, path, &older, false);
    assert_true(starts_with_all_entries(&rig));
    assert_false(look_at_all(&rig).is_lost);
    assert_false(dbr_fs_is_there(rig.log->fs, path));
    dbr_buf_finish(&older);
    finish(&rig);
}

static void assert_has_entries(struct dbr_log *log, uint64_t first, uint64_t next)
{
    struct dbr_log_read read = {.range = {first, next - 1, SIZE_MAX}};
    assert_int_equal(dbr_log_state(log)->first_index, first);
    assert_int_equal(dbr_log_state(log)->n_entries, next - first);
    assert_false(dbr_log_has(log, first - 1));
    dbr_log_read(log, &read);
    assert_int_equal(read.n_entries, next - first);
    dbr_log_read_finish(&read);
}

static void try_start(struct rig *rig, uint64_t number, enum harm harm)
{
    struct rig copy = {.disk = sim_disk_clone(rig->disk, 1)};
    struct dbr_fs *fs = sim_disk_fs(copy.disk);
    debros_detail detail = {{0}};
    char path[DBR_PATH_MAX];
    uint64_t next = number + (harm == OLDER_COPY); /* it does not fit to the next one */
    uint64_t behind = next < SEGMENTS ? rig->log->segments[next].next : UINT64_MAX;
    dbr_log_path(path, number);
    harm_file(&copy, path, harm);
    int err = dbr_log_open(&copy.log, fs, LOG_SEGMENT, NULL, &detail);
    if (behind - 1 > rig->log->head.snapshot_index) {
        assert_int_equal(err, DEBROS_EIO);
        bool is_nameless = number == 1 && harm == DELETE;
        assert_non_null(strstr(detail.text, is_nameless ? "are missing" : path));
    } else {
        assert_int_equal(err, 0);
        assert_has_entries(copy.log, behind, rig->log->head.next);
        assert_false(look_at_all(&copy).is_lost);
        assert_int_equal(dbr_fs_is_there(fs, path), harm != DELETE);
        append(&copy);
        assert_false(look_at_all(&copy).is_lost);
        start_again(&copy);
        assert_has_entries(copy.log, behind, rig->log->head.next + 1);
    }
    dbr_log_path(path, 1);
    assert_int_equal(dbr_fs_is_there(fs, path),
                     err != 0 && (number > 1 || harm != DELETE));
    finish(&copy);
}

static void a_start_needs_only_the_entries_behind_its_snapshot(void **state)
{
    (void)state;
    static const enum harm harms[] = {DELETE, CUT, HALVE, OLDER_COPY, FLIP};
    struct rig rig = start();
    struct dbr_log_op op = {.type = DBR_LOG_SNAPSHOT,
                            .term = 1,
                            .keep_from = 1,
                            .configuration_index = 1,
                            .configuration = dbr_bytes_str("c")};
    for (size_t i = 1; i < SEGMENTS; i += 2) {
        for (uint64_t short_of = 2; short_of >= 1; short_of--) {
            op.index = rig.log->segments[i].next - short_of;
            write_op(&rig, &op);
            for (uint64_t number = 1; number < SEGMENTS; number++) {
                for (size_t h = 0; h < DBR_COUNT(harms); h++) {
                    try_start(&rig, number, harms[h]);
                }
            }
        }
    }
    finish(&rig);
}

/* It has all that a start needs. It replaces the last segment, or lies behind it. */
static void a_segment_of_another_member_stops_the_start(void **state)
{
    (void)state;
    for (uint64_t number = SEGMENTS; number <= SEGMENTS + 2; number++) {
        struct rig rig = start();
        struct rig other = start();
        char path[DBR_PATH_MAX];
        size_t len = 0;
        write_op(&rig, &(struct dbr_log_op){.type = DBR_LOG_VOTE, .value = 1});
        while (rig.log->n_segments <= SEGMENTS) {
            append(&rig);
        }
        write_op(&other, &(struct dbr_log_op){.type = DBR_LOG_VOTE, .value = 2});
        while (other.log->n_segments <= number) {
            append(&other);
        }
        snapshot(&other, 1);
        dbr_log_close(rig.log);
        rig.log = NULL;
        dbr_log_path(path, number + 1);
        const uint8_t *data = sim_disk_data(other.disk, path, &len);
        sim_disk_put(rig.disk, path, dbr_bytes(data, len));
        assert_int_equal(
            dbr_log_open(&rig.log, sim_disk_fs(rig.disk), LOG_SEGMENT, NULL, NULL),
            DEBROS_EIO);
        finish(&other);
        finish(&rig);
    }
}

/* The later segments have begun behind the new end of the log. */
static void a_loss_ends_after_a_truncation(void **state)
{
    (void)state;
    for (int n_starts = 0; n_starts <= 1; n_starts++) {
        struct rig rig = start();
        char path[DBR_PATH_MAX];
        write_op(&rig, &(struct dbr_log_op){.type = DBR_LOG_TRUNCATE, .index = 4});
        append(&rig);
        if (n_starts > 0) {
            start_again(&rig);
        }
        dbr_log_path(path, SEGMENTS - 1);
        harm_file(&rig, path, DELETE);
        assert_int_equal(look_at_all(&rig).below, 4);
        snapshot(&rig, 4);
        assert_false(look_at_all(&rig).is_lost);
        assert_true(starts_with_all_entries(&rig));
        finish(&rig);
    }
}

/* The flush of the snapshot succeeds, and the removal fails. */
static void a_loss_stays_while_its_file_does(void **state)
{
    (void)state;
    bool has_stayed = false;
    for (uint64_t n = 2; n < 12; n++) {
        struct rig rig = start();
        char path[DBR_PATH_MAX];
        dbr_log_path(path, 1);
        harm_file(&rig, path, CUT);
        uint64_t below = look_at_all(&rig).below;
        sim_disk_fail_after(rig.disk, n, DEBROS_EIO);
        snapshot(&rig, below);
        sim_disk_revive(rig.disk);
        bool stays = dbr_fs_is_there(rig.log->fs, path);
        assert_int_equal(look_at_all(&rig).is_lost, stays);
        has_stayed = has_stayed || stays;
        finish(&rig);
    }
    assert_true(has_stayed);
}

static void a_segment_that_cannot_be_read_is_lost(void **state)
{
    (void)state;
    struct rig rig = start();
    struct dbr_log_read read = {.range = {1, 3, SIZE_MAX}};
    char path[DBR_PATH_MAX];
    dbr_log_path(path, 1);
    harm_file(&rig, path, FLIP);
    dbr_log_read(rig.log, &read);
    dbr_log_read_finish(&read);
    struct dbr_log_loss loss = dbr_log_look(rig.log);
    assert_true(loss.is_lost);
    assert_int_equal(loss.below, rig.log->segments[1].next);
    finish(&rig);
}

/* As if a look had chosen the segment just before. */
static void a_segment_that_the_log_has_removed_is_not_lost(void **state)
{
    (void)state;
    struct rig rig = start();
    snapshot(&rig, rig.log->segments[2].next);
    dbr_log_lose(rig.log, 2);
    assert_false(look_at_all(&rig).is_lost);
    finish(&rig);
}

static void a_log_out_of_reach_is_lost(void **state)
{
    (void)state;
    struct rig rig = start();
    (void)sim_disk_fail_finds(rig.disk, 0, 1, DEBROS_EIO);
    assert_false(dbr_log_look(rig.log).is_lost);
    (void)sim_disk_fail_finds(rig.disk, 0, 2, DEBROS_EIO);
    assert_true(dbr_log_look(rig.log).is_lost);
    assert_false(dbr_log_look(rig.log).is_lost);
    finish(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_harm_is_found_and_a_snapshot_ends_that_of_a_segment),
        cmocka_unit_test(an_older_copy_of_the_last_segment_is_found),
        cmocka_unit_test(a_removed_segment_that_returns_goes_again),
        cmocka_unit_test(a_start_needs_only_the_entries_behind_its_snapshot),
        cmocka_unit_test(a_segment_of_another_member_stops_the_start),
        cmocka_unit_test(a_loss_ends_after_a_truncation),
        cmocka_unit_test(a_loss_stays_while_its_file_does),
        cmocka_unit_test(a_segment_that_cannot_be_read_is_lost),
        cmocka_unit_test(a_segment_that_the_log_has_removed_is_not_lost),
        cmocka_unit_test(a_log_out_of_reach_is_lost),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
