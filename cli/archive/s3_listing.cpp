#include "archive/s3_listing.hpp"

#include "errors.hpp"

namespace cli::archive::s3
{

constexpr size_t max_batch_objects = 1000;

[[noreturn]] static void fail_to_sort(const Failure &cause)
{
    throw Failure(cause.code(), std::string("cannot sort the list of the bucket: ") +
                                    cause.what() + ": set TMPDIR to a folder with room");
}

// The transaction never ends, so only what outgrows the cache is written.
Listing::Listing(std::string listed_prefix) : prefix(std::move(listed_prefix))
{
    database_.run("PRAGMA cache_size = -4096; BEGIN");
    database_.run("CREATE TABLE object (key TEXT PRIMARY KEY, size) WITHOUT ROWID");
}

void Listing::add(const std::vector<ListedObject> &objects)
{
    std::lock_guard<std::mutex> lock(mutex_);
    try {
        Cursor insert = database_.query("REPLACE INTO object VALUES (?, ?)");
        for (const auto &[key, size] : objects) {
            insert.bind(1, key);
            insert.bind(2, static_cast<std::int64_t>(size));
            insert.next();
            insert.reset();
        }
    } catch (const Failure &failure) {
        fail_to_sort(failure);
    }
}

std::vector<ListedObject> Listing::after(const std::string &key)
{
    std::lock_guard<std::mutex> lock(mutex_);
    std::vector<ListedObject> batch;
    try {
        Cursor rows = database_.query("SELECT * FROM object WHERE key > ? ORDER BY key");
        rows.bind(1, key);
        while (batch.size() < max_batch_objects && rows.next()) {
            batch.push_back({rows.text(0), static_cast<std::uint64_t>(rows.integer(1))});
        }
    } catch (const Failure &failure) {
        fail_to_sort(failure);
    }
    return batch;
}

} // namespace cli::archive::s3
