#include "load/http_job.hpp"

#include "access/token_key.h"
#include "deadline.hpp"
#include "errors.hpp"
#include "files.hpp"
#include "gateway/rqlite/job_protocol.hpp"
#include "load/dump.hpp"
#include "load/load.hpp"
#include "load/load_source.hpp"
#include "load/load_streams.hpp"
#include "process/job_watch.hpp"
#include "process/signals.hpp"
#include "session.hpp"
#include "system.hpp"

#include <algorithm>
#include <cstdlib>
#include <filesystem>

#include <fcntl.h>
#include <spawn.h>
#include <strings.h>
#include <sys/wait.h>
#include <unistd.h>

namespace cli
{
namespace
{

namespace job = gateway::rqlite::job;
using gateway::Refusal;

// With these, SQL could run any code, or write outside the folder.
int refuse_escapes(void *, int action, const char *first, const char *second,
                   const char *, const char *)
{
    auto is = [](const char *text, const char *name) {
        return ::strcasecmp(text, name) == 0;
    };
    bool escapes = (action == SQLITE_FUNCTION &&
                    (is(second, "fts3_tokenizer") || is(second, "load_extension"))) ||
                   (action == SQLITE_PRAGMA && is(first, "temp_store_directory"));
    return escapes ? SQLITE_DENY : SQLITE_OK;
}

int guard_connection(sqlite3 *sql, char **, const sqlite3_api_routines *)
{
    return sqlite3_set_authorizer(sql, refuse_escapes, nullptr);
}

void redirect(int fd, const char *path)
{
    int file = ::open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (file < 0 || ::dup2(file, fd) < 0) {
        throw_errno("cannot write", path);
    }
    ::close(file);
}

// All files go to the folder, which the gateway removes.
void enter_folder(const std::string &folder)
{
    std::filesystem::current_path(folder);
    for (const char *name : {"TMPDIR", "SQLITE_TMPDIR"}) {
        // NOLINTNEXTLINE(concurrency-mt-unsafe)
        ::setenv(name, std::filesystem::current_path().c_str(), 1);
    }
    redirect(STDOUT_FILENO, "/dev/null");
    if (::isatty(STDERR_FILENO) != 0) { // no progress bars
        redirect(STDERR_FILENO, "/dev/null");
    }
    sqlite3_auto_extension(reinterpret_cast<void (*)()>(guard_connection));
}

void compress_file()
{
    std::string name = job::file;
    std::string words[] = {"gzip", "-n", name};
    char *argv[] = {words[0].data(), words[1].data(), words[2].data(), nullptr};
    pid_t pid = 0;
    int status = 0;
    if (::posix_spawnp(&pid, argv[0], nullptr, nullptr, argv, environ) != 0) {
        throw Refusal(DEBROS_EINVAL, "compress needs the program gzip on the node");
    }
    if (::waitpid(pid, &status, 0) != pid || status != 0) {
        throw Refusal(DEBROS_EIO, "gzip has failed");
    }
    std::filesystem::rename(name + ".gz", name);
}

// The gateway has accepted the token. A member that was removed refuses each key.
Session connect_job(const std::string &address, const std::string &key)
{
    try {
        return {{address, key, ""}, ClientSettings()};
    } catch (const Failure &failure) {
        if (failure.code() != exit_refused) {
            throw;
        }
    }
    throw Refusal(DEBROS_EUNREACHABLE,
                  "this member no longer accepts the token: try another member");
}

class HttpJob
{
  public:
    HttpJob(const std::vector<std::string> &args, const std::string &key, JobWatch &watch)
        : ns_(args[2]), words_(args.begin() + 4, args.end()), watch_(watch),
          session_(connect_job(args[1], key))
    {
    }

    std::string run(bool &has_remains)
    {
        return has(job::load) ? load_file(has_remains) : make_file();
    }

  private:
    bool has(const char *word) const
    {
        return std::find(words_.begin(), words_.end(), word) != words_.end();
    }

    std::string make_file()
    {
        debros::Backup backup;
        backup.path = has(job::sql) ? "backup" : job::file;
        backup.ns = ns_;
        backup.progress = [this](std::uint64_t, std::uint64_t total) {
            watch_.set_file_size(total);
            return !interrupted();
        };
        watch_.set_gentle(true); // so the member removes its copy at once
        session_.node().backup(backup);
        watch_.set_gentle(false);
        if (has(job::sql)) {
            redirect(STDOUT_FILENO, job::file);
            dump_backup(backup.path, session_.node().ns(ns_).kv(), true);
            std::filesystem::remove(backup.path);
        } else if (has(job::vacuum)) {
            Database file = Database::open_to_write(job::file);
            if (!captures_rowids(file)) { // VACUUM would change them
                file.run("VACUUM");
                file.renew_checksums();
            }
        }
        if (has(job::compress)) {
            compress_file();
        }
        return "";
    }

    std::string load_file(bool &has_remains)
    {
        watch_.set_file_size(std::filesystem::file_size(job::file));
        LoadSource source(job::file, {});
        if (source.is_table()) {
            throw Refusal(DEBROS_EINVAL, "the body is neither an SQLite file nor SQL");
        }
        if (source.is_database() && !has(job::replace)) {
            need_no_tables();
        }
        std::vector<std::string> notes;
        Database database =
            source.read(session_.sql(ns_), session_.node().peer_id(), notes);
        LoadOptions options{false, !has(job::no_keys), no_deadline, source.asked()};
        options.replace = has(job::replace);
        options.may_be_empty = !options.replace;
        options.has_remains = &has_remains;
        watch_.begin_writes();
        Loaded loaded = load(session_.node(), ns_, database, options);
        return source.is_database() ? "" : std::to_string(loaded.rows);
    }

    // A client of rqlite expects that the file becomes the whole database.
    void need_no_tables()
    {
        const char *sql =
            "SELECT 1 FROM sqlite_schema WHERE name NOT GLOB 'sqlite_*' AND "
            "name NOT GLOB '_debros_*' LIMIT 1";
        if (!session_.sql(ns_).query(sql).get().empty()) {
            throw Refusal(DEBROS_ECONFLICT,
                          "the namespace has tables: add ?replace to drop all of them, "
                          "or load into an empty namespace");
        }
    }

    std::string ns_;
    std::vector<std::string> words_;
    JobWatch &watch_;
    Session session_;
};

// The advice of `debros load` names flags of the program.
gateway::Error error_of_conflict(const std::string &text)
{
    std::size_t at = text.rfind(" already exists: ");
    if (at == std::string::npos) {
        return {DEBROS_ECONFLICT, 0, text};
    }
    return {DEBROS_ECONFLICT, 0,
            text.substr(0, at) + " already exists: " +
                (text.rfind("the key ", 0) == 0
                     ? "delete it, or add ?no_keys to leave out the keys"
                     : "drop it, or add ?replace to drop all tables")};
}

gateway::Error error_of_failure(const Failure &failure)
{
    switch (failure.code()) {
    case exit_conflict:
        return error_of_conflict(failure.what());
    case exit_refused:
        return {DEBROS_EACCES, 0, failure.what()};
    case exit_not_found:
        return {DEBROS_ENOTFOUND, 0, failure.what()};
    case exit_limit:
        return {DEBROS_ELIMIT, 0, failure.what()};
    case exit_unavailable:
    case exit_interrupted:
        return {DEBROS_ESTATE, 0, failure.what()};
    default:
        return {DEBROS_EINVAL, 0, failure.what()};
    }
}

gateway::Error outcome_of_work(const std::vector<std::string> &args,
                               const std::string &key, JobWatch &watch, bool &has_remains)
{
    try {
        return {0, 0, HttpJob(args, key, watch).run(has_remains)};
    } catch (const Refusal &refusal) {
        return refusal.error();
    } catch (const Failure &failure) {
        return error_of_failure(failure);
    } catch (const debros::Error &error) {
        return {error.err(), error.reason(), describe(error)};
    } catch (const std::exception &error) {
        return {DEBROS_EIO, 0, error.what()};
    }
}

} // namespace

int run_http_job(const std::vector<std::string> &args)
{
    const std::size_t max_token_bytes = 256;
    char key[DBR_TOKEN_KEY_SIZE];
    if (args.size() < 4 ||
        dbr_http_token_key(key, read_stdin_line(max_token_bytes).value_or("").c_str()) !=
            0) {
        throw Failure(exit_failed, "only a node runs this command");
    }
    enter_folder(args[0]);
    JobWatch watch(std::stoull(args[3]));
    bool has_remains = false;
    gateway::Error outcome = outcome_of_work(args, key, watch, has_remains);
    if (has_remains && !gateway::may_be_applied(outcome)) {
        outcome.reason = DEBROS_REASON_OUTCOME_UNKNOWN;
        outcome.message += "; keys of the file, and tables _load_*, can remain";
    }
    outcome.message = debros::hide_secrets(outcome.message);
    watch.answer(outcome);
    return exit_done;
}

} // namespace cli
