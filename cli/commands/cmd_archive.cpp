// archive run: copies each commit of the cluster to a folder or to S3.
#include "archive/client_source.hpp"
#include "archive/job_threads.hpp"
#include "commands/cmd_archive_read.hpp"
#include "commands/commands.hpp"
#include "log.hpp"
#include "output/output.hpp"
#include "process/signals.hpp"
#include "session.hpp"

#include <algorithm>
#include <atomic>
#include <iostream>

#ifdef __GLIBC__
#include <malloc.h>
#endif

extern "C" {
#include "crypto/system.h" // for the id of the writer
}

namespace cli::cmd_archive
{
namespace
{

using std::chrono::milliseconds;

constexpr int stop_check_ms = 100;
constexpr milliseconds stop_patience{2000};
constexpr std::chrono::minutes longest_round{15};

struct Args : Options {
    std::string url;
    std::string key;
    std::string every = "5s";
    std::string keep = "7d";
    bool once = false;
};

archive::Now read_clocks()
{
    auto ms = [](auto time) -> int64_t {
        return std::chrono::duration_cast<milliseconds>(time.time_since_epoch()).count();
    };
    return {ms(std::chrono::steady_clock::now()), ms(std::chrono::system_clock::now())};
}

std::string time_text(int64_t unix_ms)
{
    return utc_text(std::chrono::system_clock::time_point(milliseconds(unix_ms)));
}

// The calls of the jobs. They end soon after stop().
class Calls
{
  public:
    explicit Calls(debros_node *node) : node_(node)
    {
    }
    std::string fetch(const std::string &request)
    {
        debros_archive req{};
        req.request = {reinterpret_cast<const uint8_t *>(request.data()), request.size()};
        wait(req.base, debros_archive_fetch(node_, &req, nullptr));
        std::string answer(reinterpret_cast<const char *>(req.answer.data),
                           req.answer.len);
        debros_release(node_, &req.base);
        return answer;
    }
    void set(const std::string &setting, uint64_t value)
    {
        // 1 promises no time. An earlier note says more, and `health` sees its age.
        if (setting == "archived_until" && value == 1 && read_note() != 0) {
            return;
        }
        debros_ns req{};
        req.ns = "*";
        req.setting = setting.c_str();
        req.value = value;
        wait(req.base, debros_ns_set(node_, &req, nullptr));
        debros_release(node_, &req.base);
    }
    std::vector<uint64_t> list_groups()
    {
        debros_ns req{};
        wait(req.base, debros_group_list(node_, &req, nullptr));
        std::vector<uint64_t> ids(req.info->n_groups);
        for (size_t i = 0; i < ids.size(); i++) {
            ids[i] = req.info->groups[i].id;
        }
        debros_release(node_, &req.base);
        return ids;
    }
    void stop()
    {
        stops_ = true;
    }
    int64_t read_note()
    {
        debros_ns req{};
        req.ns = "*";
        wait(req.base, debros_ns_show(node_, &req, nullptr));
        int64_t until_s = req.info->archived_until;
        debros_release(node_, &req.base);
        return until_s;
    }

  private:
    void wait(debros_req &req, int err)
    {
        while (err == 0 && !debros_wait_for(node_, &req, stop_check_ms)) {
            if (stops_) {
                debros_cancel(node_, &req);
            }
        }
        err = err == 0 ? debros_wait(node_, &req) : err;
        if (err != 0) {
            std::string detail = req.detail != nullptr ? req.detail : "";
            debros_release(node_, &req);
            throw debros::Error(err, detail);
        }
    }

    debros_node *node_;
    std::atomic<bool> stops_{false};
};

// Takes SIGINT and SIGTERM. The archive is always valid, so it ends the program if
// a long step, such as a listing, does not end soon.
class SignalWatch
{
  public:
    explicit SignalWatch(int code) : thread_([this, code] { watch(code); })
    {
    }
    ~SignalWatch()
    {
        is_over_ = true;
        thread_.join();
    }
    bool has_signal() const
    {
        return has_signal_;
    }

  private:
    void watch(int code)
    {
        while (!is_over_ && !has_signal_) {
            has_signal_ = signals_.next(stop_check_ms) != 0;
        }
        auto end = std::chrono::steady_clock::now() + stop_patience;
        while (!is_over_) {
            if (signals_.next(stop_check_ms) != 0 ||
                std::chrono::steady_clock::now() > end) {
                std::_Exit(code);
            }
        }
    }

    Signals signals_{SIGINT, SIGTERM};
    std::atomic<bool> has_signal_{false};
    std::atomic<bool> is_over_{false};
    std::thread thread_;
};

// False: a signal has ended it.
bool drive(archive::Archiver &archiver, archive::JobThreads &threads,
           const SignalWatch &watch, bool once)
{
    LogWriter log("", false);
    auto say = [&](bool is_warning, const std::string &text) {
        log.write({std::chrono::system_clock::now(),
                   is_warning ? DEBROS_LOG_WARN : DEBROS_LOG_INFO, "archive", "", text});
    };
    bool was_complete = false;
    while (!archiver.is_finished() && !watch.has_signal()) {
        archive::Now now = read_clocks();
        while (auto job = archiver.poll(now)) {
            threads.start(std::move(job));
        }
        int64_t pause_ms =
            std::clamp<int64_t>(archiver.deadline() - now.steady_ms, 0, stop_check_ms);
        if (auto job = threads.next(pause_ms)) {
            archiver.done(std::move(job), read_clocks());
        }
        for (const archive::Notice &notice : archiver.take_notices()) {
            say(notice.is_warning, notice.text);
        }
        if (!once && !was_complete && archiver.archived_until() != 0) {
            was_complete = true;
            say(false, "all namespaces are archived up to " +
                           time_text(archiver.archived_until()));
        }
    }
    return archiver.is_finished();
}

int run(const Args &args)
{
    Format format = parse_format(args.format);
    archive::Settings settings;
    settings.every_ms = parse_duration(args.every, "--every", longest_round).count();
    settings.keep_ms = parse_duration(args.keep, "--keep", hundred_years).count();
    settings.once = args.once;
    auto bucket = archive::open_bucket(args.url);
    auto key = archive::Key::load(args.key);
    dbr_rng rng{};
    dbr_rng_system(&rng);
    dbr_rng_fill(&rng, &settings.writer, sizeof(settings.writer));

#ifdef __GLIBC__
    ::mallopt(M_ARENA_MAX, 1); // Otherwise each thread would keep its large buffers.
#endif
    int code_of_signal = args.once ? exit_interrupted : exit_done;
    SignalWatch watch(code_of_signal);
    Session session(args);
    Calls calls(session.node().handle());
    archive::ClientSource source(
        settings, [&](const std::string &request) { return calls.fetch(request); },
        [&](const std::string &setting, uint64_t value) { calls.set(setting, value); },
        [&] { return calls.list_groups(); }, [&] { return calls.read_note(); });
    auto store = archive::Store::open_for(*bucket, key, source.cluster_id());
    if (store.is_new() && calls.read_note() != 0) {
        std::cerr << "debros: warning: this URL has no archive yet, but the cluster has "
                     "one. That one ends when this archiver takes over, and `health` "
                     "then judges only the new one. If the URL is wrong, stop now\n";
    }
    archive::Archiver archiver(settings);
    archive::JobThreads threads(source, store);
    // Before the threads are joined, also after an error.
    std::shared_ptr<void> stopper(nullptr, [&](void *) {
        calls.stop();
        bucket->cancel();
    });
    if (!drive(archiver, threads, watch, args.once)) {
        return code_of_signal;
    }
    write_stdout(
        render_record(format, {{"archived_until"},
                               {debros::Value(time_text(archiver.archived_until()))}}));
    return exit_done;
}

} // namespace

void add_commands(Command app)
{
    Command group = app.group("archive", "continuous backup to a folder or S3");
    auto args = std::make_shared<Args>();
    Command command =
        group.command("run", "copy each commit of all namespaces to the archive");
    command.option("URL", args->url, "a folder, or s3://BUCKET/PREFIX").required();
    command
        .option("--key", args->key, "the key of the archive, from `debros identity new`")
        .type("FILE")
        .required();
    command.option("--every", args->every, "time between two rounds (default: 5s)")
        .type("TIME");
    command.option("--keep", args->keep, "how far back a restore can go (default: 7d)")
        .type("TIME")
        .warn_if_empty();
    command.flag("--once", args->once, "stop when the archive has the current state");
    add_client_options(command, *args);
    command.footer("It needs an admin of '*'. A second archiver waits, and takes over.");
    command.run(run, args);
    cmd_archive_read::add_commands(group);
}

} // namespace cli::cmd_archive
