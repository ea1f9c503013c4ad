#include "gateway/rqlite/backup.hpp"

#include "gateway/rqlite/job_protocol.hpp"
#include "gateway/rqlite/options.hpp"

#include <algorithm>
#include <utility>

namespace gateway::rqlite
{
namespace
{

class Download final : public Source
{
  public:
    explicit Download(Transfers::Folder folder)
        : folder_(std::move(folder)), size_(folder_->size())
    {
    }
    State read(std::string &out) override
    {
        return folder_->read(out) ? State::more : State::end;
    }
    std::optional<std::uint64_t> size() const override
    {
        return size_;
    }

  private:
    Transfers::Folder folder_;
    std::uint64_t size_;
};

std::vector<std::string> backup_words(const Target &target)
{
    std::vector<std::string> words;
    std::string_view format = target.parameter("fmt").value_or("");
    if (format == job::sql) {
        words.emplace_back(format);
    } else if (!format.empty() && format != "binary" && format != "delete") { // the same
        throw Refusal(DEBROS_EINVAL, "fmt must be binary, delete or sql");
    }
    if (target.parameter("tables")) {
        throw Refusal(DEBROS_EINVAL, "tables is not supported: a backup has all tables");
    }
    for (const char *flag : {job::vacuum, job::compress}) {
        if (target.parameter(flag)) {
            words.emplace_back(flag);
        }
    }
    return words;
}

void make_backup(Exchange &exchange, Transfers &transfers, std::vector<std::string> words)
{
    Transfers::Folder folder = transfers.open(exchange.ns());
    auto has = [&words](const char *word) {
        return std::find(words.begin(), words.end(), word) != words.end();
    };
    bool is_text = has(job::sql) && !has(job::compress);
    transfers.run(exchange, folder, std::move(words),
                  [&exchange, folder, is_text](const std::string &) {
                      Answer answer;
                      answer.type =
                          is_text ? "application/sql" : "application/octet-stream";
                      answer.source = std::make_unique<Download>(folder);
                      exchange.reply(std::move(answer));
                  });
}

// A caller who may not read gets no place among the transfers.
void check_and_back_up(Exchange &exchange, Transfers &transfers,
                       std::vector<std::string> words)
{
    static const debros_statement any_read = {"SELECT 1", nullptr, 0};
    debros_sql req{};
    req.base.timeout = read_options(exchange.target()).timeout;
    req.ns = exchange.ns().c_str();
    req.statements = &any_read;
    req.n_statements = 1;
    auto go_on = [&exchange, &transfers, words = std::move(words)](const debros_sql &,
                                                                   const Error &error) {
        if (error) {
            throw Refusal(error);
        }
        make_backup(exchange, transfers, words);
    };
    exchange.call<debros_sql>(debros_sql_query, req, std::move(go_on));
}

} // namespace

void send_backup(Exchange &exchange, Transfers &transfers)
{
    check_and_back_up(exchange, transfers, backup_words(exchange.target()));
}

void send_dump(Exchange &exchange, Transfers &transfers)
{
    check_and_back_up(exchange, transfers, {job::sql});
}

} // namespace gateway::rqlite
