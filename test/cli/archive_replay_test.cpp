// Archives with one page, in states that a real cluster seldom gives.
#include "archive/extract.hpp"
#include "archive/fetch.hpp"
#include "cluster/schema.h"
#include "files.hpp"

#include <sqlite3.h>

#include <filesystem>

#include "cmocka.hpp"

extern "C" {
#include "vfs/page.h"
}

using namespace cli::archive;

// The state of the database is the first byte of its page.
static std::string page_with(char state)
{
    std::string page(page_bytes, '\0');
    page[0] = state;
    dbr_page_seal(reinterpret_cast<uint8_t *>(page.data()), 1);
    return page;
}

static uint32_t checksum_with(char state)
{
    return dbr_page_stored_checksum(reinterpret_cast<uint8_t *>(page_with(state).data()));
}

static std::string sum_field(char tag, char state)
{
    std::string field{tag};
    for (int shift = 0; shift < 64; shift += 8) {
        field += static_cast<char>(sum_of({checksum_with(state)}) >> shift);
    }
    return field;
}

enum Piece : char { first_piece = 1, last_piece = 2, only_piece = 3 };

// The message `Entry` of sql.proto. All numbers are below 128.
static Entry change(char index, char ms, const char *states, Piece piece = only_piece)
{
    char number = static_cast<char>(piece == last_piece ? index - 1 : index);
    std::string pages{0x0a, 1, 'n', 0x10, piece, 0x18, number, 0x20, 1};
    pages += sum_field(0x29, states[0]) + sum_field(0x31, states[1]);
    if (piece != last_piece) {
        pages += std::string{0x3a, 8, 2} +
                 page_with(states[1]).substr(page_bytes - 8, 4) +
                 std::string{2, 5, states[1]};
    }
    return {static_cast<uint64_t>(index),
            std::string{0x08, ms, 0x20, 7, 0x32, static_cast<char>(pages.size())} +
                pages};
}

// The same with this clock of the keys. Without `states`, it is of another namespace.
static Entry clocked(char index, char ms, char clock, const char *states = nullptr)
{
    Entry entry = change(index, ms, states != nullptr ? states : "xy");
    entry.bytes.insert(4, {0x28, clock});
    entry.bytes[10] = states != nullptr ? 'n' : 'o';
    return entry;
}

// It begins with the state 'a', at index 10 and time 10.
struct Made {
    Made()
    {
        SetName set{"n", 0, 10, 0, 10, 1};
        store.write(set.part(0), encode_part({{1}, page_with('a')}));
        store.write(
            set.end(1),
            encode_end({1, sum_of({checksum_with('a')}), 1, {checksum_with('a')}}));
        row.set = 10;
    }
    ~Made()
    {
        bucket->list("", "", [this](const std::string &name, uint64_t) {
            bucket->remove(name);
            return true;
        });
        std::remove(path.c_str());
    }
    std::string round(uint64_t first, uint64_t last, int64_t ms, uint64_t changed,
                      std::vector<Entry> entries = {})
    {
        row.changed = changed;
        row.dirty = row.dirty != 0 ? row.dirty : changed;
        std::string name = LogName{0, first, last, ms, 1}.text();
        store.write(
            name,
            encode_log({horizon_ms, ms, {0}, {}, {{"n", row}}, std::move(entries)}));
        return name;
    }
    // For each moment its state; '-': it is not offered; '!': an object is named.
    std::string states(std::initializer_list<Moment> moments)
    {
        std::string all;
        Timeline timeline(store);
        for (Moment at : moments) {
            try {
                std::string file = folder.new_path();
                replay(timeline, timeline.plan(list_history(*bucket, "n"), at), file);
                all += cli::read_some(file, 1);
            } catch (const BrokenRoute &broken) {
                all += '!';
                good_ms = broken.good.value_or(0);
                error = broken.what();
            } catch (const cli::Failure &failure) {
                all += failure.code() == cli::exit_not_found ? "-" : failure.what();
            }
        }
        return all;
    }
    uint64_t clock(Moment at)
    {
        Timeline timeline(store);
        Plan plan = timeline.plan(list_history(*bucket, "n"), at);
        Reached reached = replay(timeline, plan, folder.new_path());
        return clock_of_group(timeline, reached).of(reached);
    }

    cli::WorkFolder folder;
    std::string path = folder.new_path();
    std::unique_ptr<Bucket> bucket = open_bucket(path);
    Store store =
        Store::open_for(*bucket, Key(std::string(32, 'k')), std::string(32, '0'));
    Row row;
    int64_t horizon_ms = 0;
    int64_t good_ms = 0;
    std::string error;
};

static void a_change_counts_with_its_last_part(void **)
{
    Made m;
    m.round(11, 11, 20, 0, {change(11, 15, "ab", first_piece)});
    m.round(12, 13, 30, 11,
            {change(12, 15, "ab", last_piece), change(13, 25, "bx", first_piece)});
    m.round(14, 15, 40, 14,
            {change(14, 35, "bc", first_piece), change(15, 35, "bc", last_piece)});
    assert_string_equal(m.states({9, 10, 20, 21, 34, 35, 40, 41, {}}).c_str(),
                        "-aabbcc-c");
}

static void two_writers_can_overlap(void **)
{
    Made m;
    m.round(11, 11, 16, 11, {change(11, 15, "ab")});
    m.round(11, 12, 26, 12, {change(11, 15, "ab"), change(12, 25, "bc")});
    m.round(12, 13, 36, 13, {change(12, 25, "bc"), change(13, 35, "cd")});
    assert_string_equal(m.states({14, 15, 25, 34, 35, {}}).c_str(), "abccdd");
}

// The answer to the first object was lost, and the members went back to old folders.
static void an_overlap_of_two_histories_gives_no_wrong_state(void **)
{
    Made m;
    m.row.has_sum = true;
    m.row.sum = sum_of({checksum_with('x')});
    m.round(11, 11, 16, 11, {change(11, 15, "ax")});
    m.row.sum = sum_of({checksum_with('b')});
    m.round(11, 12, 26, 11, {change(11, 25, "ab")});
    assert_string_equal(m.states({14, 16, 26, {}}).c_str(), "axbb");
}

static void a_late_object_fills_no_newer_skip(void **)
{
    Made m;
    m.round(11, 11, 20, 11, {change(11, 15, "ab")});
    m.round(12, 12, 30, 12, {change(12, 25, "bx")});
    m.store.write(LogName{0, 12, 12, 40, 1, true}.text(), encode_log({}));
    m.row.from = 12;
    m.round(13, 13, 40, 0);
    assert_string_equal(m.states({20, 40}).c_str(), "b-");
}

static void a_late_object_changes_no_newer_set(void **)
{
    Made m;
    m.round(10, 11, 8, 11, {change(11, 7, "ax")});
    assert_string_equal(m.states({10}).c_str(), "a");
}

static void no_entry_is_later_than_its_round(void **)
{
    Made m;
    m.row.dirty = 11;
    m.round(11, 12, 20, 12, {change(11, 120, "ab"), change(12, 12, "bc")});
    m.round(13, 12, 30, 12);
    m.round(13, 13, 25, 13, {change(13, 24, "cd")});
    assert_string_equal(m.states({15, 21, {}}).c_str(), "acd");
}

// The wall clock jumps ahead after the last entry.
static void only_entries_advance_the_clock_of_the_keys(void **)
{
    Made m;
    m.round(11, 12, 20, 11, {clocked(11, 15, 5, "ab"), clocked(12, 18, 8)});
    m.round(13, 12, hour_ms, 11);
    assert_int_equal(m.clock({}), 8);
    assert_int_equal(m.clock(17), 5);
}

// A new leader's wall clock is ahead, and its clock of the keys begins lower.
static void keys_get_no_clock_from_before_their_write(void **)
{
    for (int64_t ms : {20, 30}) { // The moment is in this round, or after it.
        Made m;
        m.round(11, 12, ms, 12, {clocked(11, 15, 90), clocked(12, 120, 30, "ab")});
        m.round(13, 12, 30, 12);
        assert_int_equal(m.clock({}), 30);
    }
}

// The wall clock falls, and a write that has renewed a key is not restored.
static void keys_get_no_clock_from_after_their_state(void **)
{
    Made m;
    m.round(11, 13, 30, 12,
            {clocked(11, 15, 5), clocked(12, 25, 15, "ab"), clocked(13, 16, 90)});
    assert_int_equal(m.clock(20), 5);
}

static void a_hole_is_no_end(void **)
{
    Made m;
    m.round(11, 11, 20, 11, {change(11, 15, "ab")});
    m.round(13, 13, 40, 12);
    assert_string_equal(m.states({20, 21, 40, {}}).c_str(), "b!!!");
    assert_int_equal(m.good_ms, 20);
    m.store.write(LogName{0, 12, 12, 20, 1, true}.text(), encode_log({}));
    assert_string_equal(m.states({20, 21, {}}).c_str(), "b-b");
}

// The bucket has lost the whole log, and an archiver has begun it again.
static void a_log_that_begins_behind_a_set_has_lost_objects(void **)
{
    Made m;
    m.store.write(LogName{0, 1, 12, 40, 1, true}.text(), encode_log({}));
    m.round(13, 13, 40, 12);
    assert_string_equal(m.states({Moment()}).c_str(), "!");
}

static void only_the_last_object_is_taken_for_a_cut_upload(void **)
{
    for (size_t cut = 0; cut < 2; cut++) {
        Made a;
        a.round(11, 11, 20, 11, {change(11, 15, "ab")});
        const std::string names[] = {a.round(12, 12, 30, 12, {change(12, 25, "bc")}),
                                     a.round(13, 13, 40, 13, {change(13, 35, "cd")})};
        std::filesystem::resize_file(a.path + "/" + names[cut], 30);
        assert_string_equal(a.states({Moment()}).c_str(), "!");
        assert_int_equal(a.error.find("move it away") != std::string::npos, cut == 1);
        a.bucket->remove(names[cut]);
        assert_string_equal(a.states({Moment()}).c_str(), cut == 1 ? "c" : "!");
    }
}

static void an_idle_namespace_needs_no_old_log(void **)
{
    Made m;
    m.horizon_ms = 55;
    m.round(50, 50, 50, 0);
    std::string name = m.round(51, 51, 60, 51, {change(51, 58, "ab")});
    m.round(52, 52, 70, 51);
    assert_string_equal(m.states({54, 55, 58, {}}).c_str(), "-abb");
    assert_true(Timeline(m.store).missing(list_history(*m.bucket, "n")).empty());
    m.bucket->remove(name);
    assert_string_equal(m.states({58, {}}).c_str(), "!!");
}

static void retention_breaks_no_running_restore(void **)
{
    Made m;
    m.horizon_ms = 55;
    std::string oldest = m.round(11, 40, 40, 0);
    m.round(41, 50, 50, 0);
    m.row.from = 52;
    m.store.write(Mark{"n", 0, 52, 58}.text(), "");
    m.round(51, 52, 60, 52, {change(51, 57, "ab"), change(52, 59, "xy")});
    Timeline timeline(m.store);
    Plan plan = timeline.plan(list_history(*m.bucket, "n"), 58);
    m.bucket->remove(oldest);
    assert_int_equal(replay(timeline, plan, m.folder.new_path()).index, 51);
}

static void a_restore_skips_by_the_last_table_that_knows_its_set(void **)
{
    Made m;
    m.horizon_ms = 55;
    std::string oldest = m.round(11, 11, 20, 0);
    m.round(12, 12, 30, 0);
    m.round(13, 13, 40, 13, {change(13, 35, "ab")});
    m.row.set = 13; // which is lost
    m.round(14, 14, 50, 13);
    m.round(15, 15, 60, 13);
    Timeline timeline(m.store);
    Plan plan = timeline.plan(list_history(*m.bucket, "n"), 60);
    m.bucket->remove(oldest);
    std::string file = m.folder.new_path();
    replay(timeline, plan, file);
    assert_string_equal(cli::read_some(file, 1).c_str(), "b");
}

static void the_table_of_another_history_skips_nothing(void **)
{
    Made m;
    m.horizon_ms = 55;
    m.round(11, 12, 20, 0);
    m.round(11, 13, 30, 11, {change(11, 25, "ab")});
    m.round(14, 14, 60, 11);
    assert_string_equal(m.states({60}).c_str(), "b");
}

static void later_objects_show_a_lost_end(void **)
{
    Made m;
    auto lost = [&](int64_t interval_ms) {
        Timeline timeline(m.store);
        timeline.spans(list_history(*m.bucket, "n"));
        auto ends = timeline.early_ends(timeline.latest_ms(), interval_ms);
        return ends.empty() ? "" : ends.front().name;
    };
    m.round(11, 11, 20, 11, {change(11, 15, "ab")});
    m.store.write(Mark{"n", 0, 9, hour_ms}.text(), ""); // The clock has fallen.
    assert_true(lost(0).empty());
    for (const std::string &name :
         {Mark{"n", 0, 40, hour_ms}.text(), SetName{"n", 0, 40, 0, hour_ms, 1}.part(0),
          LogName{1, 1, 1, hour_ms, 1}.text()}) {
        m.store.write(name, encode_log({}));
        assert_true(lost(0) == log_pattern(0, 12));
        assert_true(lost(hour_ms).empty());
        m.bucket->remove(name);
    }
}

static void an_unknown_setting_is_kept(void **)
{
    cli::WorkFolder folder;
    std::string path = folder.new_path();
    std::string sql =
        "CREATE TABLE namespaces(name, created); CREATE TABLE cluster(key, value);";
    for (std::string key :
         {KEY_SETTING("'n'", "novel"), KEY_SETTING("'n'", "moving"), KEY_PINNED("1")}) {
        sql += "INSERT INTO cluster VALUES(" + key + ", 7);";
    }
    sqlite3 *db = nullptr;
    sqlite3_open(path.c_str(), &db);
    assert_int_equal(sqlite3_exec(db, sql.c_str(), nullptr, nullptr, nullptr), SQLITE_OK);
    sqlite3_close(db);
    SystemTables tables = read_system_tables(path);
    assert_int_equal(tables.scopes["n"].settings.size(), 1);
    assert_int_equal(tables.scopes["n"].settings["novel"], 7);
    assert_true(tables.scopes["*"].settings.empty());
}

static void objects_and_errors_keep_their_order(void **)
{
    size_t n_taken = 0;
    try {
        fetch_in_order(1000, 16, [&](size_t i) -> TakeFetched {
            if (i >= 500) {
                throw BadObject(std::to_string(i), true);
            }
            return [&, i] { return i == n_taken++; };
        });
        fail();
    } catch (const BadObject &bad) {
        assert_string_equal(bad.name.c_str(), "500");
    }
    assert_int_equal(n_taken, 500);
}

int main()
{
    const CMUnitTest tests[] = {
        cmocka_unit_test(a_change_counts_with_its_last_part),
        cmocka_unit_test(two_writers_can_overlap),
        cmocka_unit_test(an_overlap_of_two_histories_gives_no_wrong_state),
        cmocka_unit_test(a_late_object_fills_no_newer_skip),
        cmocka_unit_test(a_late_object_changes_no_newer_set),
        cmocka_unit_test(no_entry_is_later_than_its_round),
        cmocka_unit_test(only_entries_advance_the_clock_of_the_keys),
        cmocka_unit_test(keys_get_no_clock_from_before_their_write),
        cmocka_unit_test(keys_get_no_clock_from_after_their_state),
        cmocka_unit_test(a_hole_is_no_end),
        cmocka_unit_test(a_log_that_begins_behind_a_set_has_lost_objects),
        cmocka_unit_test(only_the_last_object_is_taken_for_a_cut_upload),
        cmocka_unit_test(an_idle_namespace_needs_no_old_log),
        cmocka_unit_test(retention_breaks_no_running_restore),
        cmocka_unit_test(a_restore_skips_by_the_last_table_that_knows_its_set),
        cmocka_unit_test(the_table_of_another_history_skips_nothing),
        cmocka_unit_test(later_objects_show_a_lost_end),
        cmocka_unit_test(an_unknown_setting_is_kept),
        cmocka_unit_test(objects_and_errors_keep_their_order),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
