// Where the objects of an archive are: a folder, or S3.
#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace cli::archive
{

constexpr size_t max_object_bytes = size_t{16} << 20;

// A name has parts with '/' between them, such as "log/0/1-9". No part is empty or begins
// with '.'.
//
// Each call waits for its result, and any number of threads may call at once. Errors are
// thrown as Failure, with the name of the object. After exit_unavailable, a later call
// can succeed; S3 has then tried for some seconds. exit_refused means wrong keys or
// rights, and exit_not_found that S3 has no such bucket.
class Bucket
{
  public:
    using Found = std::function<bool(const std::string &name, std::uint64_t size)>;

    virtual ~Bucket() = default;

    // When it returns, the object is durable. Nobody sees a part of it. It replaces an
    // object of this name, so it can be repeated.
    virtual void put(const std::string &name, std::string_view bytes) = 0;
    // Like put(), but an object of this name stays, if the bucket has such a step.
    virtual void put_new(const std::string &name, std::string_view bytes)
    {
        put(name, bytes);
    }
    // Empty: there is no such object. exit_limit: it has more than max_object_bytes.
    virtual std::optional<std::string> get(const std::string &name) = 0;
    // A missing object is no error.
    virtual void remove(const std::string &name) = 0;
    // Reports the objects below `prefix` that follow `start_after`, until `found` returns
    // false. `prefix` is "" or ends with '/'. Names are whole, and in the order of their
    // bytes. `found` may call all. `start_after` is "", or a name from an earlier list in
    // the same top folder; then the objects can be those of that time.
    virtual void list(const std::string &prefix, const std::string &start_after,
                      const Found &found) = 0;
    // From now on, calls that wait for the network end with exit_interrupted.
    virtual void cancel()
    {
    }
};

// `url` is a folder or s3://BUCKET/PREFIX. It touches neither: a folder that is missing
// has no objects, and the first put() creates it. Throws UsageError.
std::unique_ptr<Bucket> open_bucket(const std::string &url);

} // namespace cli::archive
