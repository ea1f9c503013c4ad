// Running and slow requests. See debros.h and docs/operate/monitor.md.
#pragma once
#include "net.hpp"

namespace debros
{

// A request, an open transaction, a streamed result, or a slow request that has ended.
struct RequestInfo {
    std::string id;     // for Node::cancel_request()
    std::string member; // the peer id of the member that has it
    std::string caller; // a peer id
    std::string ns;
    std::string kind; // "read", "write", "transaction", "stream" or "backup"
    // "running", "waiting", "staging", "committing", "forwarded", "idle", "ended"
    std::string state;
    std::string sql;                  // its beginning, with ? for each literal
    std::chrono::milliseconds age{0}; // of a slow request: the time that it has taken
    // Only of a slow request:
    std::uint64_t rows = 0; // that it has returned or changed
    UnixTime ended{};
    int status = 0; // or its error
    // Only of the holder of a lease:
    std::uint64_t blocks = 0; // so many requests wait for it
};

struct RequestList {
    std::vector<RequestInfo> requests; // the oldest first
    std::uint64_t n_more = 0;          // that did not fit into the list
    std::string warning;               // names members that did not answer; or ""
};

namespace detail
{

struct RequestsInputs {
    std::string ns;
    std::string id;

    void fill(debros_requests &req) const
    {
        req.ns = ns.c_str();
        req.id = id.find('\0') == std::string::npos ? id.c_str() : "";
    }
};

inline RequestList read_requests(const debros_requests &req)
{
    RequestList list{{}, req.n_more, text(req.base.detail)};
    for (std::size_t i = 0; i < req.n_requests; i++) {
        const debros_request_info &r = req.requests[i];
        list.requests.push_back(
            {text(r.id), text(r.member), text(r.caller), text(r.ns), text(r.kind),
             text(r.state), text(r.sql), std::chrono::milliseconds(r.age_ms), r.rows,
             UnixTime(std::chrono::milliseconds(r.ended_ms)), r.status, r.blocks});
    }
    return list;
}

inline Done read_canceled(const debros_requests & /*req*/)
{
    return {};
}

} // namespace detail
} // namespace debros
