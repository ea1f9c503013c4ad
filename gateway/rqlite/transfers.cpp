#include "gateway/rqlite/transfers.hpp"

#include "gateway/rqlite/limits.hpp"

#include <algorithm>
#include <utility>

namespace gateway::rqlite
{
namespace
{

constexpr int job_look_interval_ms = 50;
// A node that stops waits so long while a load removes its tables.
constexpr std::chrono::seconds job_stop_patience{3};

// Where a client on this machine reaches the node. Loopback is best, because the machine
// may have lost its other addresses since the start.
std::string own_address(const debros_node *node)
{
    const char *first = debros_node_listen_addr(node, 0);
    if (first == nullptr) {
        throw Refusal(DEBROS_ESTATE, "this node has no listen address: use another one");
    }
    for (std::size_t i = 0; const char *listen = debros_node_listen_addr(node, i); i++) {
        std::string address = listen;
        if (address.rfind("/ip4/127.", 0) == 0 || address.rfind("/ip6/::1/", 0) == 0) {
            return address;
        }
    }
    return first;
}

Transfers::Folder new_folder(Worker &disk)
{
    auto remove = [&disk](WorkFolder *folder) {
        try {
            disk.run([folder] { delete folder; });
        } catch (const std::bad_alloc &) {
            delete folder;
        }
    };
    return {new WorkFolder, remove};
}

} // namespace

// The loop turns only when the node runs, and so has the lock of its folder.
Transfers::Transfers(Context &context)
    : context_(context), clean_(context.loop), next_look_(context.loop)
{
    clean_.start(0, [this] {
        context_.disk.run(
            [&settings = context_.settings] { remove_work_folders(settings); });
    });
}

void Transfers::open(Exchange &exchange, std::uint64_t bytes,
                     std::function<void(const Folder &)> opened)
{
    const std::string &ns = exchange.ns();
    open_.erase(std::remove_if(open_.begin(), open_.end(),
                               [](const auto &one) { return one.second.expired(); }),
                open_.end());
    auto n_own = static_cast<std::size_t>(std::count_if(
        open_.begin(), open_.end(), [&](const auto &one) { return one.first == ns; }));
    if (open_.size() >= max_transfers || n_own >= max_transfers_of_namespace) {
        throw Refusal(DEBROS_EBUSY, "this node has too many backups and loads: nothing "
                                    "was done, so try again later");
    }
    Folder folder = new_folder(context_.disk);
    open_.emplace_back(ns, folder);
    auto create = [folder, bytes, &settings = context_.settings] {
        folder->create(settings);
        folder->need_room(bytes);
    };
    exchange.on_disk(create, [folder, opened = std::move(opened)](const auto &failure) {
        if (failure) {
            std::rethrow_exception(failure);
        }
        opened(folder);
    });
}

void Transfers::run(Exchange &exchange, Folder folder, std::vector<std::string> words,
                    Done done)
{
    jobs_.push_back({exchange.shared_from_this(), std::move(folder), std::move(words),
                     std::move(done), nullptr, std::nullopt});
    look_after_jobs();
}

void Transfers::look_after_jobs()
{
    for (auto place = jobs_.begin(); place != jobs_.end();) {
        Job &job = *place;
        bool stays = true;
        if (job.stopped) {
            stays =
                !context_.is_stopping || Clock::now() - *job.stopped < job_stop_patience;
        } else if (job.process && job.exchange->is_gone()) {
            job.process->stop();
            job.stopped = Clock::now();
        } else if (!job.process && (job.exchange->is_gone() || context_.is_stopping)) {
            job.exchange->refuse({DEBROS_ESTATE, "this node stops: nothing was done"});
            stays = false;
        } else if (!job.process && may_start(job)) {
            stays = start(place);
        }
        place = stays ? std::next(place) : jobs_.erase(place);
    }
    if (!jobs_.empty()) {
        next_look_.start(job_look_interval_ms, [this] { look_after_jobs(); });
    }
}

bool Transfers::may_start(const Job &job) const
{
    std::size_t n_running = 0;
    for (const Job &other : jobs_) {
        if (other.process && other.exchange->ns() == job.exchange->ns()) {
            return false;
        }
        n_running += other.process ? 1 : 0;
    }
    return n_running < max_jobs;
}

bool Transfers::start(Place place)
{
    Exchange &exchange = *place->exchange;
    exchange.guard([&] {
        std::vector<std::string> args = {place->folder->path(),
                                         own_address(context_.node), exchange.ns(),
                                         std::to_string(place->folder->keep_free())};
        args.insert(args.end(), place->words.begin(), place->words.end());
        place->process = std::make_unique<JobProcess>(
            context_, std::move(args), exchange.caller()->token(),
            [this, place](const Error &outcome) { end(place, outcome); });
    });
    return place->process != nullptr;
}

void Transfers::end(Place place, const Error &outcome)
{
    place->exchange->guard([&] {
        outcome ? place->exchange->refuse(failure_of(place->exchange->method(), outcome))
                : place->done(outcome.message);
    });
    jobs_.erase(place);
    look_after_jobs();
}

} // namespace gateway::rqlite
