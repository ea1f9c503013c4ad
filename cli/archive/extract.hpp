// Makes ordinary backups of the namespaces in an archive.
#pragma once
#include "archive/extracted.hpp"
#include "archive/replay.hpp"
#include "archive/system_tables.hpp"
#include "process/work_folder.hpp"

#include <tuple>

namespace cli::archive
{

// The namespace, and then its partitions.
std::vector<std::string> databases_of(const std::string &ns, uint32_t partitions);
// One for each of these.
using Plans = std::vector<Plan>;

class Extractor
{
  public:
    Extractor(Timeline &timeline, WorkFolder &folder, Pace pace);

    // These throw as Timeline::plan() does.
    SystemTables system_tables(Moment at);
    Plan plan_database(const History &history, Moment at);
    Plans plan(const std::string &ns, uint32_t partitions, Moment at);
    Plans plan(const std::string &ns, Moment at); // It counts the partitions.
    Extracted extract(const std::string &ns, Moment at);
    void refuse_two_lives_at(const Plans &plans); // for plans with a moment

    // max_time_ms: the newest. They are empty if the archive lacks them.
    SystemTables &tables_for(int64_t ms);
    // `use` should remove the file.
    void extract_all(const std::vector<Plans> &all,
                     const std::function<void(const Extracted &)> &use);
    // For one database. Without `is_final`, the file has no checksums.
    void make_backup(const Rebuild &rebuild, bool is_final) const;

  private:
    bool has_stayed(const Route &route, int64_t at_ms);
    uint32_t count_partitions(const Plan &parent);
    bool is_undrop(const std::string &ns, uint64_t created, int64_t from_ms);
    void refuse_two_lives(const Plans &plans);
    Moment earlier_end_of(const Plans &plans);
    void check_end(Extracted &made, const Plans &plans);
    uint64_t unseen_group_of(const Plans &plans);
    void check_last_life(Extracted &made, const Plans &plans);
    Rebuild with_clock(Rebuild rebuild);

    Timeline &timeline_;
    WorkFolder &folder_;
    Pace pace_;
    std::map<int64_t, SystemTables> tables_; // of tables_for()
    std::map<std::tuple<uint32_t, uint64_t, int64_t>, GroupClock> clocks_;
};

// It keeps both references, and reads _system at the first question.
Timeline::HasMoved moves_by_system(Timeline &timeline, const Pace &pace);
// Makes the file durable under the name `to`, in the same file system.
void publish_file(const std::string &from, const std::string &to, bool replace);

} // namespace cli::archive
