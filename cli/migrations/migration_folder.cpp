#include "migrations/migration_folder.hpp"

#include "errors.hpp"
#include "files.hpp"
#include "options.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <filesystem>
#include <iostream>
#include <map>

namespace cli
{
namespace
{

const size_t max_digits = 18; // fit into a 64-bit integer
const char *const digits = "0123456789";

using Names = std::vector<std::string>;

// What a file name says: slow_down.sql undoes a migration only if there is a slow_up.sql.
enum class Way { forward, perhaps_back, back };

struct Candidate {
    MigrationFile file;
    Way way;
};

bool is_word(const std::string &word, const Names &words)
{
    return std::find(words.begin(), words.end(), word) != words.end();
}

bool is_digit(char c)
{
    return c >= '0' && c <= '9';
}

bool ends_with(const std::string &text, const std::string &end)
{
    return text.size() >= end.size() &&
           lower_case(text).compare(text.size() - end.size(), end.size(), end) == 0;
}

Names names_in(const std::filesystem::path &folder)
{
    std::error_code error;
    Names names;
    std::filesystem::directory_iterator at(folder, error);
    for (; !error && at != std::filesystem::directory_iterator(); at.increment(error)) {
        std::string name = at->path().filename().string();
        if (name[0] != '.') { // hidden files belong to editors and systems
            names.push_back(name);
        }
    }
    if (error) {
        throw Failure(error == std::errc::no_such_file_or_directory ? exit_not_found
                                                                    : exit_failed,
                      "the folder " + folder.string() + ": " + error.message());
    }
    std::sort(names.begin(), names.end());
    return names;
}

// Throws unless the answer is certain. `error` is set for a link that leads nowhere.
bool is_folder(const std::string &path, std::error_code &error)
{
    bool is = std::filesystem::is_directory(path, error);
    std::error_code ignored;
    bool leads_nowhere = error == std::errc::no_such_file_or_directory ||
                         error == std::errc::not_a_directory ||
                         error == std::errc::filename_too_long ||
                         error == std::errc::too_many_symbolic_link_levels ||
                         (error == std::errc::permission_denied &&
                          std::filesystem::is_symlink(path, ignored));
    if (error && !leads_nowhere) {
        errno = error.value();
        throw_errno("cannot read", path);
    }
    return is;
}

// It may stand for a folder of Flyway.
void warn_of_dead_link(const std::string &path, const std::error_code &error)
{
    if (error && !ends_with(path, ".sql")) {
        std::cerr << "debros: warning: the link " << path << " cannot be followed ("
                  << error.message() << "): migrations behind it do not run\n";
    }
}

// The length of the number at the beginning of a name; it may also be Diesel's
// 2024-01-31-120000.
size_t number_length(const std::string &name)
{
    size_t length = std::min(name.find_first_not_of(digits), name.size());
    const std::string date = "dddd-dd-dd-dddddd";
    bool is_date = name.size() >= date.size() &&
                   (name.size() == date.size() || !is_digit(name[date.size()]));
    for (size_t i = 0; is_date && i < date.size(); i++) {
        is_date = date[i] == 'd' ? is_digit(name[i]) : name[i] == date[i];
    }
    return is_date ? date.size() : length;
}

// "users.down" and "undo.users" undo a migration, "users-down" may do so. These are the
// names of yoyo, Postgrator and db-migrate.
Way way_of(const std::string &rest)
{
    static const Names back = {"down", "undo", "revert", "rollback"};
    size_t dot = rest.find('.', rest[0] == '.' ? 1 : 0);
    std::string first = rest.substr(rest[0] == '.' ? 1 : 0, dot - (rest[0] == '.'));
    size_t last = rest.find_last_of("-_.") + 1; // 0: there is only one word
    bool ends_back = is_word(lower_case(rest.substr(last)), back);
    bool is_dotted = last > 0 && rest[last - 1] == '.';
    return (dot != rest.npos && is_word(lower_case(first), back)) ||
                   (ends_back && is_dotted)
               ? Way::back
           : ends_back ? Way::perhaps_back
                       : Way::forward;
}

// `name` begins with a number of `length` characters.
Candidate candidate(const std::string &name, size_t length, const std::string &path)
{
    std::string number = name.substr(0, length);
    number.erase(std::remove(number.begin(), number.end(), '-'), number.end());
    if (number.empty() || number.size() > max_digits) {
        throw Failure(exit_usage,
                      path + ": a migration begins with its number, as in 001_users.sql");
    }
    std::string rest =
        name.substr(std::min(name.find_first_not_of("_- ", length), name.size()));
    return {{std::stoll(number), rest, path}, way_of(rest)};
}

// Flyway runs V7__users.sql and undoes it with U7__users.sql.
Candidate flyway_file(const std::string &name, const std::string &path)
{
    size_t end = name.find("__");
    std::string version = name.substr(1, end - 1);
    if (name[0] == 'R' || name[0] == 'B') {
        throw Failure(exit_usage, path +
                                      (name[0] == 'R' ? ": a repeatable migration"
                                                      : ": a baseline migration") +
                                      " of Flyway, which is not supported: give it a "
                                      "number, as in V7__views.sql");
    }
    if (version.find_first_not_of(digits) != version.npos) {
        throw Failure(exit_usage,
                      path + ": the version " + version +
                          " is not an integer: use an integer, as in V7__users.sql");
    }
    Candidate found = candidate(name.substr(1), version.size(), path);
    found.way = name[0] == 'U' ? Way::back : Way::forward;
    return found;
}

bool is_flyway(const std::string &name)
{
    size_t end = name.find("__");
    return end != name.npos && ((name[0] == 'R' && end == 1) ||
                                (name.find_first_of("VUB") == 0 && end > 1 &&
                                 name.find_first_not_of("0123456789._", 1) > end));
}

// A migration that is a program: this tool cannot know what it would do to the database.
bool is_program(const std::string &name)
{
    static const Names endings = {"js",    "mjs", "cjs",  "ts",  "mts",  "cts",
                                  "py",    "rb",  "go",   "php", "rs",   "java",
                                  "kt",    "cs",  "ex",   "exs", "clj",  "edn",
                                  "scala", "xml", "yaml", "yml", "json", "groovy"};
    size_t dot = name.rfind('.');
    return dot != name.npos && is_word(lower_case(name.substr(dot + 1)), endings);
}

std::string listed(const Names &names)
{
    const size_t most = 3;
    std::string text;
    for (size_t i = 0; i < std::min(most, names.size()); i++) {
        text += (i == 0 ? "" : ", ") + names[i];
    }
    return text + (names.size() > most ? ", ..." : "");
}

bool is_about(const std::string &name)
{
    return ends_with(name, ".md") || ends_with(name, ".txt") ||
           name.find('.') == name.npos;
}

// In the folder of one migration.
bool is_forward_step(const std::string &file)
{
    return (is_program(file) || ends_with(file, ".sql")) && !ends_with(file, ".json") &&
           is_word(lower_case(file.substr(0, file.find('.'))),
                   {"up", "migration", "deploy", "forward"});
}

// Whether "users_down" belongs to "users" or "users_up". "down" belongs to any file.
bool has_same_subject(const std::string &back, const std::string &forward)
{
    size_t last = back.find_last_of("-_.");
    return last == back.npos ||
           (forward.compare(0, last, back, 0, last) == 0 &&
            (forward.size() == last || forward.find_first_of("-_.", last) == last));
}

class Finder
{
  public:
    explicit Finder(const std::string &folder) : folder_(folder)
    {
        std::string name = std::filesystem::absolute(folder + "/")
                               .lexically_normal()
                               .parent_path()
                               .filename()
                               .string();
        if (is_word(lower_case(name), {"down", "undo", "revert", "rollback", "verify"})) {
            throw Failure(exit_usage,
                          folder + ": its name says that it undoes or checks migrations");
        }
        for (const auto &name : names_in(folder)) {
            std::error_code error;
            if (is_folder(folder + "/" + name, error)) {
                add_folder(name);
            } else if (error && number_length(name) > 0 && name.find('.') == name.npos) {
                throw Failure(exit_failed, folder + "/" + name + ": this migration " +
                                               "cannot be read: " + error.message());
            } else {
                warn_of_dead_link(folder + "/" + name, error);
                add_file(name);
            }
        }
    }

    std::vector<MigrationFile> files()
    {
        if (found_.empty() && !others_.empty()) {
            throw Failure(exit_usage,
                          folder_ + " holds " + listed(others_) +
                              " and no migrations: these are SQL files such as "
                              "001_users.sql, V1__users.sql, 001_users/up.sql");
        }
        std::vector<MigrationFile> files;
        for (auto &[number, same] : found_) {
            files.push_back(forward(same).file);
            warn_of_late_way_back(same.front());
        }
        for (const auto &[number, path] : skipped_) {
            if (found_.count(number) == 0) {
                std::cerr << "debros: warning: " << path
                          << " has the number of a migration, but does not run: write it "
                             "as SQL, or run it yourself before the later ones\n";
            }
        }
        return files;
    }

  private:
    void add(Candidate found)
    {
        found_[found.file.number].push_back(std::move(found));
    }

    // Users may run such a step themselves, so it is no error.
    void skip(const std::string &name, const std::string &inside = "")
    {
        std::string rest = name.substr(is_flyway(name) && name[0] == 'V' ? 1 : 0);
        size_t length = number_length(rest);
        bool has_number = length > 0 && length <= max_digits && length < rest.size() &&
                          (rest[length] == '_' || rest[length] == '-');
        if (has_number) {
            skipped_.emplace(candidate(rest, length, "").file.number,
                             folder_ + "/" + inside + name);
        }
    }

    // With the number of its users_up.sql, users_down.sql would not run.
    void warn_of_late_way_back(const Candidate &one) const
    {
        std::string up =
            one.file.name.substr(0, one.file.name.find_last_of("-_.") + 1) + "up";
        for (auto at = found_.begin();
             one.way == Way::perhaps_back && at->first < one.file.number; ++at) {
            if (at->second.front().file.name == up) {
                std::cerr << "debros: warning: " << one.file.path
                          << " counts as a migration, but seems to undo "
                          << at->second.front().file.path
                          << ": if so, give it that number\n";
            }
        }
    }

    void add_file(const std::string &name, const std::string &inside = "")
    {
        std::string path = folder_ + "/" + inside + name;
        if (name == "sqitch.plan") {
            throw Failure(exit_usage,
                          path + ": a project of Sqitch, which is not supported: copy "
                                 "the files of deploy/, with numbers in the order of the "
                                 "plan, as in 001_users.sql");
        }
        if (ends_with(name, ".down.sql")) {
            others_.push_back(name);
        } else if (ends_with(name, ".sql")) {
            std::string base = name.substr(0, name.size() - 4);
            base.resize(base.size() - (ends_with(base, ".up") ? 3 : 0));
            add(is_flyway(base) ? flyway_file(base, path)
                                : candidate(base, number_length(base), path));
        } else if (is_program(name) && number_length(name) > 0) {
            throw Failure(exit_usage, path + ": this migration is not SQL: write it as "
                                             "SQL, or let the tool that runs it print "
                                             "its statements");
        } else if (!is_about(name)) {
            others_.push_back(name);
            skip(name);
        }
    }

    // Diesel and Prisma use a folder for each migration.
    void add_folder(const std::string &name)
    {
        for (const char *file : {"/up.sql", "/migration.sql"}) {
            std::string path = folder_ + "/" + name + file;
            if (std::filesystem::exists(path)) {
                Candidate found = candidate(name, number_length(name), path);
                found.way = Way::forward;
                add(std::move(found));
                return;
            }
        }
        if (add_flyway_folder(name + "/")) {
            return;
        }
        others_.push_back(name + "/");
        skip(name);
        for (const auto &file : names_in(folder_ + "/" + name)) {
            if (number_length(name) > 0 && is_forward_step(file)) {
                throw Failure(exit_usage, folder_ + "/" + name + "/" + file +
                                              ": this migration would not run: write it "
                                              "as SQL, in the file up.sql");
            }
        }
    }

    // Flyway reads folders within folders. False: there is nothing of it.
    bool add_flyway_folder(const std::string &inside)
    {
        bool has_some = false;
        for (const auto &name : names_in(folder_ + "/" + inside)) {
            std::error_code error;
            std::string path = folder_ + "/" + inside + name;
            bool has_more = is_folder(path, error);
            warn_of_dead_link(path, error);
            if (has_more) {
                has_some = add_flyway_folder(inside + name + "/") || has_some;
            } else if (ends_with(name, ".sql") && is_flyway(name)) {
                add_file(name, inside);
                has_some = true;
            } else if (is_flyway(name) && !is_about(name)) {
                skip(name, inside);
            }
        }
        return has_some;
    }

    // Of the files with the same number, returns the one to run.
    static Candidate &forward(std::vector<Candidate> &same)
    {
        std::stable_sort(
            same.begin(), same.end(),
            [](const Candidate &a, const Candidate &b) { return a.way < b.way; });
        Candidate &first = same.front();
        if (first.way == Way::back) {
            throw Failure(
                exit_usage,
                first.file.path +
                    ": its name says that it undoes a migration, which does not exist: "
                    "restore that one, or rename this file, as in 001_users.sql");
        }
        if (same.size() > 1 && same[1].way == first.way) {
            throw Failure(
                exit_usage,
                first.file.path + " and " + same[1].file.path +
                    " have the same number: change the number of the newer one");
        }
        for (const Candidate &other : same) {
            if (other.way == Way::perhaps_back &&
                !has_same_subject(other.file.name, first.file.name)) {
                std::cerr << "debros: warning: " << other.file.path
                          << " does not run, because it seems to undo " << first.file.path
                          << ": if it does not, change its number\n";
            }
        }
        return first;
    }

    std::string folder_;
    std::map<std::int64_t, std::vector<Candidate>> found_;
    Names others_;                                     // files that are not migrations
    std::multimap<std::int64_t, std::string> skipped_; // those of them with a number
};

} // namespace

std::vector<MigrationFile> find_migrations(const std::string &folder)
{
    return Finder(folder).files();
}

} // namespace cli
