// A bucket with its key: reads and writes whole objects.
#pragma once
#include "archive/bucket.hpp"
#include "archive/format.hpp"
#include "archive/key.hpp"
#include "errors.hpp"

#include <map>
#include <memory>
#include <mutex>
#include <set>

namespace cli::archive
{

// An object is missing or damaged. Errors of the bucket itself are a plain Failure.
class BadObject : public Failure
{
  public:
    BadObject(const std::string &object, bool missing);

    std::string name;
    bool is_missing;
};

// Each call waits for the bucket. Any number of threads may call at once.
class Store
{
  public:
    // exit_not_found: the bucket has no archive. exit_conflict: it has another key.
    static Store open(Bucket &bucket, const Key &key);
    // Begins an archive if there is none. exit_conflict: it has another key or cluster.
    static Store open_for(Bucket &bucket, const Key &key, const std::string &cluster_id);

    Bucket &bucket() const
    {
        return *bucket_;
    }
    const Key &key() const
    {
        return key_;
    }
    const std::string &cluster_id() const // 32 hex digits
    {
        return cluster_id_;
    }
    bool is_new() const // open_for() has begun it
    {
        return is_new_;
    }
    // The archive opens without its header too. open_for() writes it again.
    const std::optional<BadObject> &bad_header() const
    {
        return bad_header_;
    }

    // These throw BadObject.
    std::string read(const std::string &name) const;
    Log read_log(const LogName &name) const;
    // The same without the entries, but with all rows. It reads one or two objects.
    Log read_table(const LogName &name) const;
    Part read_part(const SetName &set, uint32_t number) const;
    // With all checksums. They give its sum.
    End read_end(const SetName &set, uint32_t n_parts) const;

    // Returns the size of the object.
    size_t write(const std::string &name, std::string_view plain) const;
    // Some servers keep a part of a PUT that has failed. This writes such objects again.
    // write() does it first, so at most one of them waits for each thread.
    // exit_unavailable: the bucket is down, or another thread does it for `next`.
    void complete_writes(const std::string &next) const;

  private:
    struct Failed {
        std::mutex mutex;
        std::map<std::string, std::string> objects;
        std::set<std::string> taken;
    };

    Store(Bucket &bucket, const Key &key);

    Bucket *bucket_;
    Key key_;
    std::string cluster_id_;
    std::optional<BadObject> bad_header_;
    bool is_new_ = false;
    std::shared_ptr<Failed> failed_ = std::make_shared<Failed>();
};

} // namespace cli::archive
