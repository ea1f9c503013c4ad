#include "archive/s3_bucket.hpp"

#include "archive/s3_connection.hpp"
#include "archive/s3_listing.hpp"
#include "errors.hpp"

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <map>
#include <mutex>
#include <utility>

namespace cli::archive::s3
{

constexpr long precondition_failed = 412;
constexpr int max_attempts = 6;
constexpr std::chrono::microseconds first_pause{100'000};
constexpr std::chrono::seconds max_retry_time{45};
constexpr size_t max_list_pages = 100'000;
// rclone begins again if the last object of a page has been removed.
constexpr int max_page_visits = 4;

class Client final : public Bucket
{
  public:
    explicit Client(Location at) : at_(std::move(at))
    {
        idle_.push_back(take_connection());
    }

    void put(const std::string &name, std::string_view bytes) override
    {
        if (!call("write", name, {"PUT", at_.object_url(name), bytes})) {
            fail(exit_failed, "write", name, at_.server + " answers NoSuchKey");
        }
    }

    void put_new(const std::string &name, std::string_view bytes) override
    {
        try {
            if (call("write", name, {"PUT", at_.object_url(name), bytes, false, true})) {
                return;
            }
        } catch (const Failure &failure) {
            if (failure.code() != exit_failed) {
                throw;
            }
        }
        put(name, bytes); // Some servers refuse the condition.
    }

    std::optional<std::string> get(const std::string &name) override
    {
        return call("read", name, {"GET", at_.object_url(name), {}, true});
    }

    void remove(const std::string &name) override
    {
        call("remove", name, {"DELETE", at_.object_url(name), {}});
    }

    // Not all servers list by name: rclone 1.73 does it by time, and SeaweedFS folder by
    // folder. Only the last page shows that no name comes earlier, so it reads all.
    void list(const std::string &prefix, const std::string &start_after,
              const Found &found) override
    {
        std::shared_ptr<Listing> listing = take_listing(prefix, !start_after.empty());
        for (auto batch = listing->after(std::max(prefix, start_after)); !batch.empty();
             batch = listing->after(batch.back().key)) {
            for (const auto &[name, size] : batch) {
                if (name.rfind(prefix, 0) != 0 || !found(name, size)) {
                    return;
                }
            }
        }
    }

    void cancel() override
    {
        std::lock_guard<std::mutex> lock(mutex_);
        is_cancelled_ = true;
        cancelled_.notify_all();
    }

  private:
    using Clock = std::chrono::steady_clock;

    [[noreturn]] void fail(int code, const std::string &verb, const std::string &name,
                           const std::string &reason) const
    {
        throw Failure(code, "cannot " + verb + " s3://" + at_.bucket + '/' + at_.prefix +
                                name + ": " + reason);
    }

    // One list is read at a time, so the kept one is never older than another one.
    std::shared_ptr<Listing> take_listing(const std::string &prefix, bool continues)
    {
        std::lock_guard<std::mutex> lock(listings_mutex_);
        std::shared_ptr<Listing> &kept = listings_[prefix.substr(0, prefix.find('/'))];
        if (!continues || !kept || prefix.rfind(kept->prefix, 0) != 0) {
            kept.reset(); // frees its room first
            kept = read_listing(prefix);
        }
        return kept;
    }

    std::shared_ptr<Listing> read_listing(const std::string &prefix)
    {
        auto listing = std::make_shared<Listing>(prefix);
        const std::string start = at_.prefix + prefix;
        std::map<size_t, int> visits; // by the hash of the token
        std::string token;
        while (visits.size() < max_list_pages &&
               ++visits[std::hash<std::string>()(token)] <= max_page_visits) {
            Request request{"GET", at_.list_url(prefix, token), {}};
            auto page = parse_list(call("list", prefix, request).value_or(""));
            if (!page) {
                fail(exit_failed, "list", prefix,
                     at_.server + " answers with no list of S3: check AWS_ENDPOINT_URL");
            }
            std::vector<ListedObject> objects;
            for (const auto &[key, size] : page->objects) {
                if (key.rfind(start, 0) != 0) {
                    fail(exit_failed, "list", prefix,
                         at_.server +
                             " lists other names: use a prefix of plain letters");
                }
                if (key.back() != '/') { // Some tools store folders as objects.
                    objects.push_back({key.substr(at_.prefix.size()), size});
                }
            }
            listing->add(objects);
            if ((token = page->next_token).empty()) {
                return listing;
            }
        }
        fail(exit_failed, "list", prefix, "the list of " + at_.server + " does not end");
    }

    // Returns the body. Empty: there is no such object.
    std::optional<std::string> call(const char *verb, const std::string &name,
                                    const Request &request)
    {
        auto end = Clock::now() + max_retry_time;
        for (int n = 1; !is_cancelled_; n++) {
            try {
                return attempt(request);
            } catch (const Failure &failure) {
                if (failure.code() != exit_unavailable || n == max_attempts ||
                    (n > 1 && Clock::now() > end)) {
                    fail(failure.code(), verb, name, failure.what());
                }
            }
            pause(first_pause * (1 << (n - 1)));
        }
        fail(exit_interrupted, verb, name, "interrupted");
    }

    // After an error, the connection is closed: a new one may reach a better server.
    std::optional<std::string> attempt(const Request &request)
    {
        std::unique_ptr<Connection> connection = take_connection();
        Answer answer = connection->send(request);
        std::optional<std::string> body;
        if (answer.status / 100 == 2 &&
            (request.reads_object || !is_late_error(answer.body))) {
            body = std::move(answer.body);
        } else if (request.keeps_object && answer.status == precondition_failed) {
            body.emplace();
        } else if (Refusal refusal = explain(answer, at_); refusal.code != "NoSuchKey") {
            throw Failure(refusal.exit, refusal.text);
        }
        std::lock_guard<std::mutex> lock(mutex_);
        idle_.push_back(std::move(connection));
        return body;
    }

    std::unique_ptr<Connection> take_connection()
    {
        std::lock_guard<std::mutex> lock(mutex_);
        if (idle_.empty()) {
            return std::make_unique<Connection>(at_, is_cancelled_);
        }
        std::unique_ptr<Connection> connection = std::move(idle_.back());
        idle_.pop_back();
        return connection;
    }

    // Up to twice as long, so that threads which fail together do not return together.
    void pause(std::chrono::microseconds least)
    {
        auto noise = std::hash<std::string>()(
            std::to_string(Clock::now().time_since_epoch().count()));
        std::unique_lock<std::mutex> lock(mutex_);
        cancelled_.wait_for(lock, least + least * static_cast<int>(noise % 100) / 100,
                            [&] { return is_cancelled_.load(); });
    }

    const Location at_;
    std::atomic<bool> is_cancelled_{false};
    std::mutex listings_mutex_;
    std::map<std::string, std::shared_ptr<Listing>> listings_; // by their top folder
    std::mutex mutex_;
    std::condition_variable cancelled_;
    std::vector<std::unique_ptr<Connection>> idle_; // at most one for each caller
};

std::unique_ptr<Bucket> open(Location at)
{
    return std::make_unique<Client>(std::move(at));
}

} // namespace cli::archive::s3
