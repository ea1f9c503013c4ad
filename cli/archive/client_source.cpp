#include "archive/client_source.hpp"

#include "byte_text.hpp"
#include "command/archive.h" // Members and archiver have one codec.

#include <algorithm>
#include <set>
#include <utility>

namespace cli::archive
{
namespace
{

// The leader lists so many namespaces for each round, on average.
constexpr size_t states_per_round = 256;

std::string_view viewed(debros_bytes bytes)
{
    return {reinterpret_cast<const char *>(bytes.data), bytes.len};
}

Failure bad_answer()
{
    return {exit_failed, "the leader's answer is malformed: update this program"};
}

Failure failure_of(const debros::Error &error)
{
    int code = exit_code(error.err());
    return {code == exit_conflict ? exit_failed : code, describe(error)};
}

dbr_archive_request log_request(uint32_t group, uint64_t after)
{
    static_assert(Source::from_now == DBR_ARCHIVE_NOW);
    dbr_archive_request request{DBR_ARCHIVE_LOG, group};
    request.after = after;
    request.stored = after == Source::from_now ? 0 : after;
    return request;
}

} // namespace

ClientSource::ClientSource(const Settings &settings, Fetch fetch, Setter set,
                           Lister list_groups, NoteReader read_note)
    : settings_(settings), fetch_(std::move(fetch)), set_(std::move(set)),
      list_groups_(std::move(list_groups)), read_note_(std::move(read_note))
{
}

dbr_archive_answer ClientSource::exchange(std::string &bytes, dbr_archive_request request)
{
    request.archiver = uint64_t{settings_.writer} + 1;
    request.hold_ms = std::min<uint64_t>(settings_.hold_ms(), DBR_ARCHIVE_HOLD_MS);
    uint8_t encoded[DBR_ARCHIVE_REQUEST_MAX];
    size_t size = dbr_archive_request_encode(encoded, &request);
    try {
        bytes = fetch_(std::string(viewed({encoded, size})));
    } catch (const debros::Error &error) {
        throw failure_of(error);
    }
    dbr_archive_answer answer{};
    if (!dbr_archive_answer_decode(
            &answer, {reinterpret_cast<const uint8_t *>(bytes.data()), bytes.size()})) {
        throw bad_answer();
    }
    std::string id = hex(viewed(answer.cluster));
    std::lock_guard lock(mutex_);
    if (!cluster_id_.empty() && id != cluster_id_) {
        throw Fatal(exit_conflict, "the archive is of the cluster " + cluster_id_ +
                                       ", but this one is now " + id +
                                       ": take a new URL");
    }
    cluster_id_ = id;
    return answer;
}

dbr_archive_answer ClientSource::ask(std::string &bytes,
                                     const dbr_archive_request &request)
{
    dbr_archive_answer answer = exchange(bytes, request);
    if (answer.is_taken) {
        throw Failure(exit_conflict, "another archiver still has this group");
    }
    return answer;
}

std::string ClientSource::cluster_id()
{
    std::string bytes;
    return hex(viewed(exchange(bytes, log_request(0, from_now)).cluster));
}

std::vector<uint32_t> ClientSource::groups()
{
    std::lock_guard lock(mutex_);
    return groups_;
}

std::vector<std::string> ClientSource::namespaces()
{
    std::lock_guard lock(mutex_);
    std::vector<std::string> names;
    names.reserve(homes_.size());
    for (const auto &[ns, group] : homes_) {
        names.push_back(ns);
    }
    return names;
}

uint32_t ClientSource::group_of(const std::string &ns)
{
    std::lock_guard lock(mutex_);
    auto home = homes_.find(ns);
    return home != homes_.end() ? home->second : 0;
}

bool ClientSource::has_group(uint32_t group)
{
    try {
        std::vector<uint64_t> all = list_groups_();
        return std::find(all.begin(), all.end(), group) != all.end();
    } catch (const debros::Error &error) {
        throw failure_of(error);
    }
}

void ClientSource::take_lists(uint32_t group, dbr_archive_answer answer)
{
    List list{answer.applied};
    dbr_archive_database item{};
    while (dbr_archive_next_database(&item, &answer.databases)) {
        if (!is_namespace(item.name)) {
            throw bad_answer();
        }
        list.names.emplace_back(item.name);
    }
    lists_[group] = std::move(list);
    if (group == 0) {
        std::set<uint32_t> homes{0};
        homes_ = {{"_system", 0}};
        while (dbr_archive_next_database(&item, &answer.homes)) {
            homes.insert(homes_[item.name] = static_cast<uint32_t>(item.group));
        }
        groups_.assign(homes.begin(), homes.end());
    }
}

Source::Round ClientSource::log(uint32_t group, uint64_t after)
{
    dbr_archive_request request = log_request(group, after);
    std::unique_lock lock(mutex_);
    // After an error, the cluster may have started from other folders.
    size_t n_unlisted = std::exchange(lists_[group].n_unlisted, 0);
    request.listed = n_unlisted > 0 ? lists_[group].index : 0;
    lock.unlock();
    std::string bytes;
    dbr_archive_answer answer = ask(bytes, request);
    Round round{answer.first, answer.last, answer.last >= answer.applied, answer.time_ms};
    uint64_t index = 0;
    for (debros_bytes entry{}; dbr_archive_next_entry(&index, &entry, &answer.entries);) {
        uint64_t least =
            round.entries.empty() ? round.first : round.entries.back().index + 1;
        if (index < least || index > round.last) {
            throw bad_answer();
        }
        round.entries.push_back({index, std::string(viewed(entry))});
    }
    for (dbr_archive_left left{}; dbr_archive_next_left(&left, &answer.left);) {
        round.left.push_back({left.name, left.created, left.served});
    }
    lock.lock();
    if (answer.has_lists && answer.applied >= lists_[group].index) {
        take_lists(group, answer);
    }
    round.namespaces = lists_[group].names;
    if (round.is_at_head && after != from_now) {
        dbr_archive_database item{};
        while (dbr_archive_next_database(&item, &answer.databases)) {
            round.states.push_back({item.name, item.index, item.sum});
        }
        lists_[group].n_unlisted =
            n_unlisted > 0 ? n_unlisted - 1 : round.namespaces.size() / states_per_round;
    }
    return round;
}

Source::View ClientSource::begin(uint32_t group, const std::string &ns, uint64_t since)
{
    dbr_archive_request request{DBR_ARCHIVE_BEGIN, group};
    ns.copy(request.ns, sizeof(request.ns) - 1);
    request.since = since;
    std::string bytes;
    dbr_archive_answer answer = ask(bytes, request);
    if (answer.n_pages > UINT32_MAX || answer.count > answer.n_pages ||
        answer.applied >= max_index) {
        throw bad_answer();
    }
    return {group,          answer.view, answer.applied,
            answer.time_ms, answer.sum,  static_cast<uint32_t>(answer.n_pages),
            answer.count};
}

// It fills the part, because each object costs a request of the bucket.
Part ClientSource::read(const View &view, uint64_t n_read)
{
    Part part;
    size_t count = std::min<uint64_t>(view.count - n_read, max_part_pages);
    part.pages.reserve(count * page_bytes);
    dbr_archive_request request{DBR_ARCHIVE_READ, view.group};
    request.view = view.id;
    do {
        request.offset = n_read + part.numbers.size();
        request.count = count - part.numbers.size();
        std::string bytes;
        dbr_archive_answer answer = ask(bytes, request);
        uint32_t number = 0;
        for (const uint8_t *page = nullptr;
             dbr_archive_next_page(&number, &page, &answer.pages);) {
            part.numbers.push_back(number);
            part.pages += viewed({page, page_bytes});
        }
        if ((count != 0 && n_read + part.numbers.size() == request.offset) ||
            part.numbers.size() > count) {
            throw bad_answer();
        }
    } while (part.numbers.size() < count);
    return part;
}

void ClientSource::end(const View &view)
{
    dbr_archive_request request{DBR_ARCHIVE_END, view.group};
    request.view = view.id;
    std::string bytes;
    ask(bytes, request);
}

// The interval comes each time: an archiver with another one may have worked in between.
void ClientSource::note(int64_t until_ms, int64_t interval_ms)
{
    try {
        set_("archive_interval", interval_ms);
        set_("archived_until", std::max<int64_t>(until_ms / 1000, 1));
    } catch (const debros::Error &error) {
        throw failure_of(error);
    }
}

int64_t ClientSource::last_note_ms()
{
    try {
        int64_t until_s = read_note_ ? read_note_() : 0;
        return until_s > 1 ? std::min(until_s, max_time_ms / 1000) * 1000 : 0;
    } catch (const debros::Error &) {
        return 0; // The rounds report a cluster that is down.
    }
}

} // namespace cli::archive
