// What all routes share. It outlives each request, and each state of a route.
#pragma once
#include "gateway/http/memory.hpp"
#include "gateway/http/worker.hpp"
#include "gateway/http/limits.hpp"
#include "gateway/http/loop.hpp"
#include "gateway/settings.hpp"

#include <debros.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>

namespace gateway
{

// For the metrics.
struct Counts {
    // By the path of the route, and the status.
    std::map<std::pair<std::string_view, unsigned>, std::uint64_t> requests;
    std::size_t connections = 0;
    std::uint64_t refused_connections = 0;
};

struct Context {
    Settings settings;
    std::string url; // for other machines
    Memory memory{{max_memory_bytes, max_all_bodies_bytes, max_all_decoded_bytes}};
    Loop loop;
    // One that is stalled holds none of the others.
    Worker disk{loop}; // backups and loads
    Worker logger{loop};
    Worker chores{loop};       // see Gateway::run_chore()
    Worker medium_texts{loop}; // see Exchange::compute()
    Worker long_texts{loop};
    // It has all rights. For the work of a request, use Exchange::caller().
    debros_node *node = nullptr;
    // The node will stop when the transactions have ended. It still serves all requests.
    bool is_draining = false;
    // So each answer closes its connection, unless a transaction needs that.
    bool is_port_closed = false;
    // Streamed answers must end soon. Each is woken when this becomes true.
    bool is_stopping = false;
    // Calls, and work on other threads, that the gateway waits for before it ends. Such
    // work ends early if its exchange is gone.
    std::size_t n_pending = 0;
    Counts counts;
    // Whether a client that has come before this time has an open transaction.
    std::function<bool(Clock::time_point)> has_transactions;
    Clock::time_point last_answer;
    // Other members may still have requests of this one from before its restart.
    std::int64_t last_forward_id =
        std::chrono::system_clock::now().time_since_epoch().count();

    std::size_t n_waiting_lines = 0; // of the log
    std::size_t n_lost_lines = 0;

    // Whether a call or a worker has yet to end.
    bool is_busy() const;
    // It never waits.
    void log(debros_log_level level, std::string line);
};

} // namespace gateway
