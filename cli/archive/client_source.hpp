// A Source that speaks the protocol of debros_archive_fetch().
#pragma once
#include "archive/settings.hpp"
#include "archive/source.hpp"

#include <functional>
#include <map>
#include <mutex>

struct dbr_archive_answer;
struct dbr_archive_request;

namespace cli::archive
{

class ClientSource : public Source
{
  public:
    // They wait for the answer, and throw debros::Error or Failure.
    using Fetch = std::function<std::string(const std::string &request)>;
    using Setter =
        std::function<void(const std::string &setting, uint64_t value)>; // of "*"
    using Lister = std::function<std::vector<uint64_t>()>; // of debros_group_list()
    using NoteReader = std::function<int64_t()>;           // `archived_until`

    ClientSource(const Settings &settings, Fetch fetch, Setter set, Lister list_groups,
                 NoteReader read_note = nullptr);

    // In hex. An answer of another cluster than the first one throws Fatal.
    std::string cluster_id();

    std::vector<uint32_t> groups() override;
    std::vector<std::string> namespaces() override;
    uint32_t group_of(const std::string &ns) override;
    bool has_group(uint32_t group) override;
    Round log(uint32_t group, uint64_t after) override;
    View begin(uint32_t group, const std::string &ns, uint64_t since) override;
    Part read(const View &view, uint64_t n_read) override;
    void end(const View &view) override;
    void note(int64_t until_ms, int64_t interval_ms) override;
    int64_t last_note_ms() override;

  private:
    struct List {
        uint64_t index = 0;
        std::vector<std::string> names;
        size_t n_unlisted = 0; // So many more rounds need no states.
    };

    // The answer borrows from `bytes`.
    dbr_archive_answer exchange(std::string &bytes, dbr_archive_request request);
    dbr_archive_answer ask(std::string &bytes, const dbr_archive_request &request);
    void take_lists(uint32_t group, dbr_archive_answer answer);

    Settings settings_;
    Fetch fetch_;
    Setter set_;
    Lister list_groups_;
    NoteReader read_note_;
    std::mutex mutex_; // for the rest
    std::string cluster_id_;
    std::map<uint32_t, List> lists_;
    std::vector<uint32_t> groups_;
    std::map<std::string, uint32_t> homes_;
};

} // namespace cli::archive
