#include "migrations/migration.hpp"

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "cmocka.hpp"
#include "errors.hpp"

using cli::MigrationState;

namespace
{

using Files = std::vector<std::pair<std::string, std::string>>;

// A folder with files, gone at the end.
class Folder
{
  public:
    explicit Folder(const Files &files)
    {
        char name[] = "/tmp/debros-migration-XXXXXX";
        path = ::mkdtemp(name);
        for (const auto &file : files) {
            std::filesystem::create_directories(
                std::filesystem::path(path + "/" + file.first).parent_path());
            std::ofstream(path + "/" + file.first, std::ios::binary) << file.second;
        }
    }
    Folder(const Folder &) = delete;
    Folder &operator=(const Folder &) = delete;
    ~Folder()
    {
        std::filesystem::remove_all(path);
    }
    std::string path;
};

std::string states(const std::vector<cli::MigrationStep> &steps)
{
    std::string text;
    for (const auto &step : steps) {
        text += std::to_string(step.number) + state_name(step.state) + " ";
    }
    return text;
}

template <typename Function> void assert_fails(Function function, const char *words)
{
    try {
        function();
    } catch (const cli::Failure &failure) {
        if (std::string(failure.what()).find(words) == std::string::npos) {
            fail_msg("%s", failure.what());
        }
        return;
    }
    fail_msg("no failure: %s", words);
}

} // namespace

static void files_are_ordered_by_their_numbers(void **)
{
    Folder folder(Files{{"10_ten.sql", "SELECT 10;"},
                        {"2-two words.SQL", "SELECT 2;"},
                        {"003.sql", ""},
                        {"003.down.sql", "what undoes it"},
                        {"0004_four.up.sql", "SELECT 4;"},
                        {".005_hidden.sql", "an editor's"},
                        {"README.md", "about them"}});
    auto files = cli::read_migrations(folder.path);
    assert_int_equal(files.size(), 4);
    assert_int_equal(files[0].number, 2);
    assert_string_equal(files[0].name.c_str(), "two words");
    assert_string_equal(files[1].name.c_str(), "");
    assert_string_equal(files[2].name.c_str(), "four");
    assert_int_equal(files[3].number, 10);
    assert_string_equal(files[3].text.c_str(), "SELECT 10;");
}

static void what_has_no_place_is_refused(void **)
{
    Folder twice(Files{{"001_a.sql", ""}, {"1_b.sql", ""}});
    assert_fails([&] { cli::read_migrations(twice.path); }, "have the same number");
    Folder none(Files{{"users.sql", ""}});
    assert_fails([&] { cli::read_migrations(none.path); }, "begins with its number");
    Folder large(Files{{"1234567890123456789_a.sql", ""}});
    assert_fails([&] { cli::read_migrations(large.path); }, "begins with its number");
    assert_fails([] { cli::read_migrations("/nothing/here"); }, "/nothing/here");
    Folder binary(Files{{"1.sql", std::string("a\0b", 3)}});
    assert_fails([&] { cli::read_migrations(binary.path); }, "contains zero bytes");
}

static std::string forward(const std::string &text)
{
    Folder folder(Files{{"1.sql", text}});
    auto files = cli::read_migrations(folder.path);
    std::string words;
    for (char c : files[0].problem.empty() ? files[0].text : files[0].problem) {
        bool is_blank = c == ' ' || c == '\n';
        if (!is_blank || (!words.empty() && words.back() != ' ')) {
            words += is_blank ? ' ' : c;
        }
    }
    return words.substr(0, words.find_last_not_of(' ') + 1);
}

static void only_the_way_forward_runs(void **)
{
    for (const char *text : {
             "-- migrate:up\nA;\n\n-- migrate:down\nB;\n",
             "-- migrate:up transaction:false\nA;\n-- migrate:down transaction:false\nB;",
             "-- +goose Up\nA;\n-- +goose Down\nB;\n",
             "--+goose up\nA;\n  --  +GOOSE  Down\nB;\n",
             "-- +migrate Up notransaction\nA;\n-- +migrate Down\nB;\n",
             "-- +migrate Down\nB;\n-- +migrate Up\nA;\n",
             "-- Up Migration\nA;\n-- Down Migration\nB;",
             "-- Up migration of a\nA;\n-- Down migration of a\nB;",
             "-- Up Migration\nA;\n-- Down Migration\n-- up migration made a\nB;",
             "-- +goose Up\nA;\n-- +goose Down\n-- Up migration made a\nB;",
             "A;\n-- Down migration is not possible",
             "-- +goose Up\nC; -- down\nA;\n-- +goose Down\n-- up\nB;",
             "-- up\nA;\n-- down\nC; -- down\nB;",
             "-- rambler up\nA;\n-- rambler down\nB;",
             "-----\n-- Up\n-----\nA;\n-----\n-- Down\n-----\nB;",
             "-- ==== UP ====\nA;\n-- ==== DOWN ====\nB;",
             "# --- !Ups\nA;\n# --- !Downs\nB;",
             "--- !Ups\r\nA;\r\n--- !Downs\r\nB;\r\n",
             "A;\n-- //@UNDO\nB;",
             "A;\n---- create above / drop below ----\nB;",
             "/* migrate:up */ A; /* migrate:down */ B;",
             "--liquibase formatted sql\n--changeset jan:1 dbms:sqlite\nA;\n"
             "--changeset jan:2 dbms:postgresql,h2\nB;\n",
             "--liquibase formatted sql\n--changeset jan:1 dbms:\"!sqlite, h2\"\nB;\n"
             "--changeset jan:2 context:test\nA;\n--rollback B\n",
         }) {
        std::string left = forward(text);
        size_t a = left.find("A;");
        if (a == left.npos || left.find("B;") != left.npos) {
            fail_msg("%s: %s", text, left.c_str());
        }
    }
    assert_string_equal(
        forward("INSERT INTO a VALUES ('\n-- migrate:down\n', 1);").c_str(),
        "INSERT INTO a VALUES (' -- migrate:down ', 1);");
    assert_string_equal(forward("-- migrate:up\nA;\n-- Revert 7\nDROP TABLE a;").c_str(),
                        "A; -- Revert 7 DROP TABLE a;");
    assert_string_equal(forward("-- Up\nA;\n-- Down migration next\n-- Down\nB;").c_str(),
                        "A; -- Down migration next");
    assert_string_equal(forward("-- slow down here\nCREATE TABLE a(b);").c_str(),
                        "-- slow down here CREATE TABLE a(b);");
}

// Nobody knows all tools: what may undo the rest does not run.
static void what_may_lead_back_is_refused(void **)
{
    for (const char *text : {"CREATE TABLE a(b);\n-- Down\nDROP TABLE a;",
                             "CREATE TABLE a(b);\n-- @@ROLLBACK\nDROP TABLE a;",
                             "-- migrate:up\nA;\n-- down\nDROP TABLE a;\n-- migrate:down",
                             "C; -- up\nD; -- down\nA;",
                             "A;\n-- //@UNDO\n-- up\nB;",
                             "-- Up\nA;\n-- Rollback\nDELETE FROM a;",
                             "-- migrate:up\nA;\n-- migrate: down\nDROP TABLE a;",
                             "-- +goose Up\nA;\n-- + goose Down\nDROP TABLE a;",
                             "-- Up\nA;\n-- Rollback the table\nDROP TABLE a;",
                             "-- Up Migration\nA;\n-- Down Migration: all\nDROP TABLE a;",
                             "-- Down migration is not possible\nA;",
                             "-- +goose Up\n-- Down migration is not possible\nA;",
                             "-- +goose Up\nA;\n-- +goose Rollback\nDROP TABLE a;",
                             "-- Up Migration\nA;\n-- Rollback Migration\nDROP TABLE a;",
                             "-- Up\nA;\n-- Down migration is below\nC;\n-- Down\nB;",
                             "A;\n-- Down migration of a\nB;\n-- Down Migration",
                             "-- Revert shop:users from sqlite\nBEGIN;\nDROP TABLE a;"}) {
        if (forward(text).find("put '-- migrate:up' before") == std::string::npos) {
            fail_msg("%s", text);
        }
    }
    Folder folder(Files{{"1_a.sql", "CREATE TABLE a(b);\n-- undo\nDROP TABLE a;"}});
    auto files = cli::read_migrations(folder.path);
    assert_fails([&] { cli::check_history(cli::compare_migrations(files, {}), "f"); },
                 "1_a.sql, line 2: the statements after 'undo' may undo");
    // Who has it applied, whole, has seen what it does.
    cli::check_history(
        cli::compare_migrations(files, {{1, "a", files[0].checksum, "then"}}), "f");
}

static std::string found(const Files &names)
{
    Folder folder(names);
    std::string text;
    for (const auto &file : cli::read_migrations(folder.path)) {
        text += std::to_string(file.number) + " " +
                file.file.substr(folder.path.size() + 1) + ", ";
    }
    return text;
}

static void files_that_undo_others_are_left_out(void **)
{
    assert_string_equal(found({{"1_a.up.sql", ""}, {"1_a.down.sql", ""}}).c_str(),
                        "1 1_a.up.sql, ");
    assert_string_equal(found({{"1-a-up.sql", ""}, {"1-a-down.sql", ""}}).c_str(),
                        "1 1-a-up.sql, ");
    assert_string_equal(found({{"001.do.a.sql", ""}, {"001.undo.a.sql", ""}}).c_str(),
                        "1 001.do.a.sql, ");
    assert_string_equal(found({{"1.a.sql", ""}, {"1.a.rollback.sql", ""}}).c_str(),
                        "1 1.a.sql, ");
    assert_string_equal(
        found({{"V2__b.sql", ""}, {"V10__c.sql", ""}, {"U2__b.sql", ""}}).c_str(),
        "2 V2__b.sql, 10 V10__c.sql, ");
    assert_string_equal(found({{"V1__a.sql", ""}, {"2024/V2__b.sql", ""}}).c_str(),
                        "1 V1__a.sql, 2 2024/V2__b.sql, ");
    assert_string_equal(found({{"7_slow_down.sql", ""}, {"8_undo.sql", ""}}).c_str(),
                        "7 7_slow_down.sql, 8 8_undo.sql, ");
    assert_string_equal(found({{"2024-01-31-120000_a/up.sql", ""},
                               {"2024-01-31-120000_a/down.sql", ""},
                               {"20240201000000_b/migration.sql", ""},
                               {"migration_lock.toml", ""}})
                            .c_str(),
                        "20240131120000 2024-01-31-120000_a/up.sql, "
                        "20240201000000 20240201000000_b/migration.sql, ");
    assert_string_equal(found({{"README.md", ""}, {".keep", ""}}).c_str(), "");
}

static void folders_of_other_tools_are_named(void **)
{
    struct {
        Files files;
        const char *words;
    } all[] = {
        {{{"20240101_users.js", ""}}, "20240101_users.js: this migration is not SQL"},
        {{{"001_a.sql", ""}, {"002_b.go", ""}}, "002_b.go: this migration is not SQL"},
        {{{"1_a/up.sql", ""}, {"2_b/up.ts", ""}}, "2_b/up.ts: this migration would not"},
        {{{"ae10_users.py", ""}}, "holds ae10_users.py and no migration"},
        {{{"1_a.down.sql", ""}}, "holds 1_a.down.sql and no migration"},
        {{{"migrations/1_a.sql", ""}}, "holds migrations/ and no migration"},
        {{{"sqitch.plan", ""}, {"deploy/a.sql", ""}}, "a project of Sqitch"},
        {{{"V1__a.sql", ""}, {"R__views.sql", ""}}, "R__views.sql: a repeatable"},
        {{{"V1.1__a.sql", ""}}, "the version 1.1 is not an integer"},
        {{{"U1__a.sql", ""}}, "undoes a migration, which does not exist"},
        {{{"users.sql", ""}}, "begins with its number"},
    };
    for (const auto &one : all) {
        assert_fails([&] { found(one.files); }, one.words);
    }
    Folder folder(Files{{"down/1_a.sql", ""}});
    assert_fails([&] { cli::read_migrations(folder.path + "/down/"); }, "its name says");
}

static void line_ends_do_not_change_the_checksum(void **)
{
    std::string sum = cli::migration_checksum("a;\n\nb;\n");
    assert_int_equal(sum.size(), 16);
    for (const char *same : {"a;\r\n\r\nb;\r\n", "a;\r\rb;", "a;\n\nb;\n\n"}) {
        assert_string_equal(cli::migration_checksum(same).c_str(), sum.c_str());
    }
    for (const char *other : {"a;\nb;\n", "a;\n\nb; \n", "\na;\n\nb;", ""}) {
        assert_string_not_equal(cli::migration_checksum(other).c_str(), sum.c_str());
    }
    Folder folder(Files{{"1.sql", "\xef\xbb\xbf"
                                  "a;\r\n\r\nb;"}});
    assert_string_equal(cli::read_migrations(folder.path)[0].checksum.c_str(),
                        sum.c_str());
}

static void a_history_is_compared_with_the_files(void **)
{
    std::vector<cli::Migration> files;
    for (int number : {1, 2, 3, 5, 6}) {
        files.push_back({number, "n", std::to_string(number) + ".sql", "", "sum"});
    }
    assert_string_equal(states(cli::compare_migrations(files, {})).c_str(),
                        "1pending 2pending 3pending 5pending 6pending ");
    auto steps = cli::compare_migrations(files, {{1, "n", "sum", "then"},
                                                 {2, "n", "other", "then"},
                                                 {4, "gone", "sum", "then"},
                                                 {5, "renamed", "sum", "then"}});
    assert_string_equal(states(steps).c_str(),
                        "1applied 2changed 3late 4missing 5applied 6pending ");
    assert_fails([&] { check_history(steps, "DIR"); }, "2.sql was changed after");
    steps.erase(steps.begin() + 1);
    assert_fails([&] { check_history(steps, "DIR"); }, "a number after 6");
    steps.erase(steps.begin() + 1);
    assert_fails([&] { check_history(steps, "DIR"); }, "migration 4, gone, was applied");
    steps.erase(steps.begin() + 1);
    check_history(steps, "DIR");
}

int main()
{
    const CMUnitTest tests[] = {
        cmocka_unit_test(files_are_ordered_by_their_numbers),
        cmocka_unit_test(what_has_no_place_is_refused),
        cmocka_unit_test(only_the_way_forward_runs),
        cmocka_unit_test(what_may_lead_back_is_refused),
        cmocka_unit_test(files_that_undo_others_are_left_out),
        cmocka_unit_test(folders_of_other_tools_are_named),
        cmocka_unit_test(line_ends_do_not_change_the_checksum),
        cmocka_unit_test(a_history_is_compared_with_the_files),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
