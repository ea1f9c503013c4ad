// Running and slow requests. See debros.h and docs/operate/monitor.md.
#pragma once
#include "net.hpp"

namespace debros
{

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
        req.ns = c_text(ns);
        req.id = c_text(id);
    }
};

inline RequestList read_requests(const debros_requests &req)
{
    return {list<RequestInfo>(req.requests, req.n_requests, from_c), req.n_more,
            text(req.base.detail)};
}

inline Done read_canceled(const debros_requests & /*req*/)
{
    return {};
}

} // namespace detail
} // namespace debros
