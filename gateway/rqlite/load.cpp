#include "gateway/rqlite/load.hpp"

#include "gateway/rqlite/job_protocol.hpp"
#include "gateway/rqlite/options.hpp"

#include <algorithm>
#include <charconv>
#include <cstring>
#include <utility>

namespace gateway::rqlite
{
namespace
{

struct Upload final : Sink {
    Transfers::Folder folder;
    std::vector<std::string> words = {job::load};
    bool is_empty = true;

    bool is_ready() const override
    {
        return folder != nullptr;
    }
    // After an error the file goes at once, although the client may go on sending.
    void write(std::string_view part) override
    {
        Transfers::Folder held = std::move(folder);
        held->append(part);
        folder = std::move(held);
        is_empty = false;
    }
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
    auto upload = std::make_shared<Upload>();
    for (const char *flag : {job::replace, job::no_keys}) {
        if (exchange.target().flag(flag)) {
            upload->words.emplace_back(flag);
        }
    }
    debros_ns req{};
    req.base.timeout = read_options(exchange.target()).timeout;
    auto admit = [&exchange, &transfers, upload](const debros_ns &result,
                                                 const Error &error) {
        if (error) {
            throw Refusal(error);
        }
        if (!is_admin_of(*result.info, exchange.ns())) {
            throw Refusal({DEBROS_EACCES, DEBROS_REASON_MISSING_ROLE,
                           "a load needs the role admin in its namespace"});
        }
        Transfers::Folder folder = transfers.open(exchange.ns());
        folder->need_room(announced_length(exchange));
        upload->folder = std::move(folder);
        exchange.wake();
    };
    exchange.call<debros_ns>(debros_whoami, req, std::move(admit));
    return upload;
}

void load_upload(Exchange &exchange, Transfers &transfers)
{
    auto &upload = dynamic_cast<Upload &>(*exchange.sink());
    Transfers::Folder folder = std::move(upload.folder);
    if (upload.is_empty) {
        throw Refusal(DEBROS_EINVAL, "the body is empty: send an SQLite file or a dump");
    }
    transfers.run(exchange, std::move(folder), std::move(upload.words),
                  [&exchange](const std::string &rows) {
                      exchange.reply_json(rows.empty()
                                              ? R"({"results":[]})"
                                              : R"({"results":[{"rows_affected":)" +
                                                    rows + "}]}");
                  });
}

} // namespace gateway::rqlite
