#include "gateway/rqlite/load.hpp"

#include "gateway/http/parameters.hpp"
#include "gateway/rqlite/job_protocol.hpp"
#include "gateway/rqlite/limits.hpp"
#include "gateway/rqlite/options.hpp"

#include <algorithm>
#include <charconv>
#include <cstring>
#include <utility>

namespace gateway::rqlite
{
namespace
{

// It collects the next part while the disk thread writes one. Its exchange owns it.
class Upload final : public Sink
{
  public:
    Upload(Exchange &exchange, Transfers &transfers)
        : exchange_(exchange), transfers_(transfers)
    {
        for (const char *flag : {job::replace, job::no_keys}) {
            if (exchange.target().flag(flag)) {
                words_.emplace_back(flag);
            }
        }
    }

    void begin(std::uint64_t length)
    {
        transfers_.open(exchange_, length, [this](const Transfers::Folder &folder) {
            folder_ = folder;
            exchange_.wake();
        });
    }
    bool is_ready() const override
    {
        return folder_ != nullptr && next_.size() < file_part_bytes;
    }
    void write(std::string_view part) override
    {
        next_ += part;
        is_empty_ = false;
        go_on();
    }
    void end()
    {
        if (is_empty_) {
            throw Refusal(DEBROS_EINVAL,
                          "the body is empty: send an SQLite file or a dump");
        }
        has_ended_ = true;
        go_on();
    }

  private:
    void go_on()
    {
        if (is_writing_ || exchange_.is_gone()) {
            return;
        }
        if (!next_.empty()) {
            is_writing_ = true;
            exchange_.on_disk(
                [folder = folder_, part = std::exchange(next_, {})] {
                    folder->append(part);
                },
                [this](const std::exception_ptr &failure) { written(failure); });
        } else if (has_ended_) {
            transfers_.run(exchange_, std::move(folder_), std::move(words_),
                           [this](const std::string &rows) { reply(rows); });
        }
    }

    // After an error the file goes at once, although the client may go on sending.
    void written(const std::exception_ptr &failure)
    {
        if (failure) {
            folder_.reset();
            std::rethrow_exception(failure);
        }
        is_writing_ = false;
        go_on();
        exchange_.wake();
    }

    void reply(const std::string &rows)
    {
        exchange_.reply_json(rows.empty()
                                 ? R"({"results":[]})"
                                 : R"({"results":[{"rows_affected":)" + rows + "}]}");
    }

    Exchange &exchange_;
    Transfers &transfers_;
    Transfers::Folder folder_;
    std::vector<std::string> words_ = {job::load};
    std::string next_;
    bool is_empty_ = true;
    bool is_writing_ = false;
    bool has_ended_ = false;
};

bool is_admin_of(const debros_ns_info &info, const std::string &ns)
{
    return std::any_of(info.grants, info.grants + info.n_grants,
                       [&ns](const debros_grant &grant) {
                           return (grant.ns == ns || std::strcmp(grant.ns, "*") == 0) &&
                                  std::strstr(grant.roles, "admin") != nullptr;
                       });
}

std::uint64_t announced_length(const Exchange &exchange)
{
    std::string_view digits = exchange.header("Content-Length").value_or("0");
    std::uint64_t length = 0;
    std::from_chars(digits.data(), digits.data() + digits.size(), length);
    return length;
}

} // namespace

std::shared_ptr<Sink> open_upload(Exchange &exchange, Transfers &transfers)
{
    // rqlite ignores unknown parameters, but ?replace&dry_run must not drop the tables.
    if (exchange.target().flag(job::replace)) {
        allow_parameters(exchange.target(),
                         {job::replace, job::no_keys, "timeout", "db_timeout", "level",
                          "pretty", "redirect", "retries", "timings", "transaction"});
    }
    auto upload = std::make_shared<Upload>(exchange, transfers);
    debros_ns req{};
    req.base.timeout = read_options(exchange.target()).timeout;
    auto admit = [&exchange, upload](const debros_ns &result, const Error &error) {
        if (error) {
            throw Refusal(error);
        }
        if (!is_admin_of(*result.info, exchange.ns())) {
            throw Refusal({DEBROS_EACCES, DEBROS_REASON_MISSING_ROLE,
                           "a load needs the role admin in its namespace"});
        }
        upload->begin(announced_length(exchange));
    };
    exchange.call<debros_ns>(debros_whoami, req, std::move(admit));
    return upload;
}

void load_upload(Exchange &exchange)
{
    dynamic_cast<Upload &>(*exchange.sink()).end();
}

} // namespace gateway::rqlite
