#include "archive/store.hpp"

extern "C" {
#include "crypto/hash.h" // for the checksum of the header
}

namespace cli::archive
{
namespace
{

constexpr size_t id_digits = 32;
constexpr int max_header_witnesses = 8;
constexpr std::string_view header_start = "debros archive 1\ncluster ";

std::string with_check(const std::string &lines)
{
    return lines + "check " + std::to_string(dbr_crc32c(0, lines.data(), lines.size())) +
           "\n";
}

std::string header_text(const std::string &cluster_id, const Key &key)
{
    return with_check(std::string(header_start) + cluster_id + "\nkey " + key.id() +
                      "\n");
}

Failure other_key()
{
    return {exit_conflict,
            "the archive has another key: give its key file, or take a new URL"};
}

// An object that is too large counts as damaged.
std::optional<std::string> get_object(Bucket &bucket, const std::string &name)
{
    try {
        return bucket.get(name);
    } catch (const Failure &failure) {
        if (failure.code() != exit_limit) {
            throw;
        }
        return "";
    }
}

void complete(Bucket &bucket, const std::string &name, const std::string &object)
{
    try {
        auto found = get_object(bucket, name);
        if (found && found->size() != object.size()) {
            bucket.put(name, object);
        }
    } catch (const Failure &failure) {
        if (failure.code() == exit_unavailable) { // else it would stop all writes
            throw;
        }
    }
}

// Empty: the header is damaged.
std::string cluster_of_header(const std::string &text, const Key &key)
{
    if (text != with_check(text.substr(0, text.rfind("check ")))) {
        return "";
    }
    if (text.compare(0, header_start.size(), header_start) != 0) {
        throw Failure(exit_conflict,
                      "a newer version has written the archive: update this program");
    }
    std::string id = text.substr(header_start.size(), id_digits);
    if (text != header_text(id, key)) {
        throw other_key();
    }
    return id;
}

std::string cut_cluster_id(std::string &object)
{
    std::string id = object.substr(object.size() - std::min(object.size(), id_digits));
    object.resize(object.size() - id.size());
    return id;
}

// Each object ends with the id, so an archive survives its header. Empty: there is none.
std::string cluster_of_objects(Bucket &bucket, const Key &key)
{
    std::string found;
    int n_tried = 0;
    for (const char *folder : {"log/", "pages/"}) {
        bucket.list(folder, "", [&](const std::string &name, uint64_t) {
            if (found.empty() && (parse_log_name(name) || parse_set_object(name))) {
                n_tried++;
                std::string object = get_object(bucket, name).value_or("");
                std::string id = cut_cluster_id(object);
                found = key.open(id + name, std::move(object)) ? id : "";
            }
            return found.empty() && n_tried < max_header_witnesses;
        });
    }
    if (found.empty() && n_tried > 0) {
        throw other_key();
    }
    return found;
}

} // namespace

BadObject::BadObject(const std::string &object, bool missing)
    : Failure(exit_failed,
              "the object " + object + (missing ? " is missing" : " is damaged")),
      name(object), is_missing(missing)
{
}

Store::Store(Bucket &bucket, const Key &key) : bucket_(&bucket), key_(key)
{
    auto header = get_object(bucket, header_name);
    cluster_id_ = cluster_of_header(header.value_or(""), key);
    if (cluster_id_.empty()) {
        bad_header_.emplace(header_name, !header);
        cluster_id_ = cluster_of_objects(bucket, key);
    }
    if (cluster_id_.empty() && header) {
        throw Failure(exit_conflict, "the file `archive` at this URL is damaged, or of "
                                     "another program: take a new URL");
    }
}

Store Store::open(Bucket &bucket, const Key &key)
{
    Store store(bucket, key);
    if (store.cluster_id_.empty()) {
        throw Failure(exit_not_found, "there is no archive at this URL: check it, or "
                                      "begin one with `debros archive run`");
    }
    return store;
}

Store Store::open_for(Bucket &bucket, const Key &key, const std::string &cluster_id)
{
    if (cluster_id.size() != id_digits) {
        throw Failure(exit_failed, "'" + cluster_id + "' is not the id of a cluster");
    }
    Store store(bucket, key);
    if (store.cluster_id_.empty()) { // another cluster may begin here at this moment
        bucket.put_new(header_name, header_text(cluster_id, key));
        store = Store(bucket, key);
        store.is_new_ = true;
    }
    if (!store.cluster_id_.empty() && store.cluster_id_ != cluster_id) {
        throw Failure(exit_conflict, "the archive is of the cluster " +
                                         store.cluster_id_ + ", but this one is " +
                                         cluster_id + ": take a new URL");
    }
    if (store.bad_header_) {
        bucket.put(header_name, header_text(cluster_id, key));
        store.cluster_id_ = cluster_id;
        store.bad_header_.reset();
    }
    return store;
}

std::string Store::read(const std::string &name) const
{
    auto object = get_object(*bucket_, name);
    if (!object || cut_cluster_id(*object) != cluster_id_) {
        throw BadObject(name, !object);
    }
    auto plain = key_.open(cluster_id_ + name, std::move(*object));
    if (!plain) {
        throw BadObject(name, false);
    }
    return std::move(*plain);
}

Log Store::read_log(const LogName &name) const
{
    Log log;
    if (!decode_log(log, name, read(name.text()))) {
        throw BadObject(name.text(), false);
    }
    return log;
}

Log Store::read_table(const LogName &name) const
{
    Log log = read_log(name);
    log.entries = std::vector<Entry>();
    if (log.table_of) {
        Log whole = read_log(*log.table_of);
        if (whole.table_of) {
            throw BadObject(name.text(), false);
        }
        log.rows.merge(whole.rows);
    }
    return log;
}

Part Store::read_part(const SetName &set, uint32_t number) const
{
    Part part;
    if (!decode_part(part, read(set.part(number)))) {
        throw BadObject(set.part(number), false);
    }
    return part;
}

End Store::read_end(const SetName &set, uint32_t n_parts) const
{
    End end;
    bool is_good = decode_end(end, read(set.end(n_parts)));
    uint32_t number = end.n_page_parts;
    for (; is_good && end.checksums.size() < end.n_pages; number++) {
        if (!decode_checksums(end, read(set.part(number)))) {
            throw BadObject(set.part(number), false);
        }
    }
    if (!is_good || number != n_parts || sum_of(end.checksums) != end.sum) {
        throw BadObject(set.end(n_parts), false);
    }
    return end;
}

size_t Store::write(const std::string &name, std::string_view plain) const
{
    if (plain.size() > max_plain_bytes) {
        throw Failure(exit_limit, "the object " + name + " would have " +
                                      std::to_string(plain.size()) +
                                      " bytes, which is too much");
    }
    complete_writes(name);
    std::string object = key_.seal(cluster_id_ + name, plain) + cluster_id_;
    try {
        bucket_->put(name, object);
    } catch (const Failure &) {
        std::lock_guard<std::mutex> lock(failed_->mutex);
        failed_->objects[name] = std::move(object);
        throw;
    }
    return object.size();
}

// One thread has each object, or a late one could overwrite what was written since.
void Store::complete_writes(const std::string &next) const
{
    std::unique_lock<std::mutex> lock(failed_->mutex);
    while (failed_->taken.count(next) == 0) {
        if (failed_->objects.empty()) {
            return;
        }
        auto own = failed_->objects.extract(failed_->objects.begin());
        failed_->taken.insert(own.key());
        lock.unlock();
        std::exception_ptr error;
        try {
            complete(*bucket_, own.key(), own.mapped());
        } catch (...) {
            error = std::current_exception();
        }
        lock.lock();
        failed_->taken.erase(own.key());
        if (error) {
            failed_->objects.insert(std::move(own));
            std::rethrow_exception(error);
        }
    }
    throw Failure(exit_unavailable, "the object " + next + " is being written again");
}

} // namespace cli::archive
