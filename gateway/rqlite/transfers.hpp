// The backups and loads of a node. It bounds their number, and gives them processes in
// their order.
#pragma once
#include "gateway/http/exchange.hpp"
#include "gateway/rqlite/job_process.hpp"
#include "gateway/rqlite/work_folder.hpp"

#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace gateway::rqlite
{

class Transfers
{
  public:
    // It counts as a transfer for as long as it exists.
    using Folder = std::shared_ptr<WorkFolder>;
    // Runs inside Exchange::guard(), with the text of a process that has succeeded.
    using Done = std::function<void(const std::string &)>;

    explicit Transfers(Context &context);

    // Creates a folder with room for so many bytes. An error becomes the answer.
    void open(Exchange &exchange, std::uint64_t bytes,
              std::function<void(const Folder &)> opened);
    // An error of the process becomes the answer. `words` are those of job_protocol.hpp.
    void run(Exchange &exchange, Folder folder, std::vector<std::string> words,
             Done done);

  private:
    struct Job {
        std::shared_ptr<Exchange> exchange;
        Folder folder;
        std::vector<std::string> words;
        Done done;
        std::unique_ptr<JobProcess> process;
        std::optional<Clock::time_point> stopped;
    };
    using Place = std::list<Job>::iterator;

    void look_after_jobs();
    bool may_start(const Job &job) const;
    bool start(Place place);
    void end(Place place, const Error &outcome);

    Context &context_;
    Timer clean_;
    Timer next_look_;
    std::vector<std::pair<std::string, std::weak_ptr<WorkFolder>>> open_; // by namespace
    std::list<Job> jobs_;
};

} // namespace gateway::rqlite
