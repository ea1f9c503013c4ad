#include "archive/s3_bucket.hpp"

#include "archive/s3_connection.hpp"
#include "errors.hpp"

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <map>
#include <mutex>
#include <set>
#include <utility>

namespace cli::archive::s3
{

constexpr int max_attempts = 6;
constexpr std::chrono::microseconds first_pause{100'000};
constexpr std::chrono::seconds max_retry_time{45};
constexpr size_t max_list_pages = 100'000;
constexpr size_t proof_of_order_bytes = size_t{8} << 20;
constexpr size_t max_sorted_bytes = size_t{64} << 20;
constexpr size_t held_name_overhead_bytes = 96;

// By bytes, or folder by folder as SeaweedFS does.
static bool is_in_order(std::string first, std::string second)
{
    if (first < second) {
        return true;
    }
    std::replace(first.begin(), first.end(), '/', '\0');
    std::replace(second.begin(), second.end(), '/', '\0');
    return first < second;
}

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

    std::optional<std::string> get(const std::string &name) override
    {
        return call("read", name, {"GET", at_.object_url(name), {}});
    }

    void remove(const std::string &name) override
    {
        call("remove", name, {"DELETE", at_.object_url(name), {}});
    }

    // Some servers list in another order, such as rclone 1.73 by time. So names are held
    // back and sorted, unless many have come in order: in this list, or in the one that
    // `start_after` is from.
    void list(const std::string &prefix, const std::string &start_after,
              const Found &found) override
    {
        bool streams = !start_after.empty() && !lacks_order_;
        std::map<std::string, std::uint64_t> held;
        size_t held_bytes = 0;
        std::string last;
        auto release = [&] {
            auto all = std::exchange(held, {});
            return std::all_of(all.begin(), all.end(), [&](const auto &one) {
                return found(one.first, one.second);
            });
        };
        auto take = [&](const std::string &name, std::uint64_t size) {
            if (name <= start_after) {
                return true;
            }
            bool is_next = is_in_order(std::exchange(last, name), name);
            if (!is_next) {
                lacks_order_ = true;
            }
            if (streams ? !is_next : held_bytes > max_sorted_bytes) {
                fail(exit_failed, "list", prefix,
                     at_.server +
                         " does not sort long lists by name: update that server, "
                         "or copy the objects to a folder");
            }
            if (streams) {
                return found(name, size);
            }
            held[name] = size;
            held_bytes += name.size() + held_name_overhead_bytes;
            // No later name may belong between those that are released.
            streams = held_bytes > proof_of_order_bytes && !lacks_order_ &&
                      name == held.rbegin()->first;
            return !streams || release();
        };
        read_pages(prefix, streams ? start_after : "", take);
        release();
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

    void read_pages(const std::string &prefix, const std::string &start_after,
                    const Found &found)
    {
        const std::string start = at_.prefix + prefix;
        std::set<size_t> seen; // hashes of the tokens
        std::string token;
        while (seen.size() < max_list_pages &&
               seen.insert(std::hash<std::string>()(token)).second) {
            Request request{"GET", at_.list_url(prefix, start_after, token), {}};
            auto page = parse_list(call("list", prefix, request).value_or(""));
            if (!page) {
                fail(exit_failed, "list", prefix,
                     at_.server + " answers with no list of S3: check AWS_ENDPOINT_URL");
            }
            for (const auto &[key, size] : page->objects) {
                if (key.rfind(start, 0) != 0) {
                    fail(exit_failed, "list", prefix,
                         at_.server +
                             " lists other names: use a prefix of plain letters");
                }
                // Some tools store folders as objects.
                if (key.back() != '/' && !found(key.substr(at_.prefix.size()), size)) {
                    return;
                }
            }
            if ((token = page->next_token).empty()) {
                return;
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
        if (answer.status / 100 == 2) {
            body = std::move(answer.body);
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
    std::atomic<bool> lacks_order_{false};
    std::mutex mutex_;
    std::condition_variable cancelled_;
    std::vector<std::unique_ptr<Connection>> idle_; // at most one for each caller
};

std::unique_ptr<Bucket> open(Location at)
{
    return std::make_unique<Client>(std::move(at));
}

} // namespace cli::archive::s3
