#include "gateway/rqlite/backup.hpp"

#include "gateway/rqlite/job_protocol.hpp"
#include "gateway/rqlite/options.hpp"

#include <algorithm>
#include <utility>

namespace gateway::rqlite
{
namespace
{

// The disk thread reads the next part while one is sent.
class Download final : public Source
{
  public:
    Download(Exchange &exchange, Transfers::Folder folder, std::uint64_t size)
        : exchange_(exchange), folder_(std::move(folder)), size_(size)
    {
    }
    State read(std::string &out) override
    {
        if (next_->state != State::more) {
            return next_->state;
        }
        out += next_->bytes;
        next_->state = State::wait;
        auto done = [&exchange = exchange_, next = next_](const auto &failure) {
            next->state = failure               ? State::broken
                          : next->bytes.empty() ? State::end
                                                : State::more;
            exchange.wake();
        };
        exchange_.on_disk(
            [folder = folder_, next = next_] { next->bytes = folder->read(); }, done);
        return State::wait;
    }
    std::optional<std::uint64_t> size() const override
    {
        return size_;
    }

  private:
    struct Part {
        std::string bytes;
        State state = State::more; // wait: the disk thread has the bytes
    };

    Exchange &exchange_;
    Transfers::Folder folder_;
    std::uint64_t size_;
    std::shared_ptr<Part> next_ = std::make_shared<Part>();
};

void send_file(Exchange &exchange, const Transfers::Folder &folder, const char *type)
{
    auto size = std::make_shared<std::uint64_t>();
    auto send = [&exchange, folder, type, size](const std::exception_ptr &failure) {
        if (failure) {
            std::rethrow_exception(failure);
        }
        Answer answer;
        answer.type = type;
        answer.source = std::make_unique<Download>(exchange, folder, *size);
        exchange.reply(std::move(answer));
    };
    exchange.on_disk([folder, size] { *size = folder->size(); }, send);
}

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
    auto has = [&words](const char *word) {
        return std::find(words.begin(), words.end(), word) != words.end();
    };
    bool is_text = has(job::sql) && !has(job::compress);
    const char *type = is_text ? "application/sql" : "application/octet-stream";
    auto run = [&exchange, &transfers, words, type](const Transfers::Folder &folder) {
        transfers.run(exchange, folder, words, [&exchange, folder, type](const auto &) {
            send_file(exchange, folder, type);
        });
    };
    transfers.open(exchange, 0, run);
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
