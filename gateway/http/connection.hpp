// The socket of one client. libmicrohttpd reads and writes it; this adds what that lacks.
#pragma once
#include "gateway/http/loop.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace gateway
{

class Certificate;

class Connection
{
  public:
    Connection(Loop &loop, int fd);
    ~Connection();
    Connection(const Connection &) = delete;
    Connection &operator=(const Connection &) = delete;

    int fd() const
    {
        return fd_;
    }
    // `ready` runs once, at one of these events of poll() or after cut(). False: never.
    bool await(std::uint32_t events, Task ready);
    // The head of a request has arrived. libmicrohttpd does not watch a connection whose
    // request waits: `on_hang_up` runs a moment after the client has closed it.
    void begin_request(Task on_hang_up);
    void end_request();
    // Without epoll, nothing else tells that bytes have arrived.
    void note_input()
    {
        n_inputs_++;
    }
    // Call it when the connection is resumed, suspended or closed. Without epoll,
    // libmicrohttpd 1.0.1 skips all connections behind one that leaves its list.
    void ask_for_turn();
    // Call it once a second. It cuts the connection if the head of a request is too slow.
    void check_head(Clock::time_point now);
    // libmicrohttpd notices it, and closes the connection.
    void cut();
    // While this is on, the client gets an error in place of the end of the stream, also
    // if this process is killed.
    void reset_at_close(bool is_on);
    bool is_cut() const
    {
        return is_cut_;
    }
    // A new connection may replace it.
    bool is_dispensable() const
    {
        return key.empty() && !is_cut_;
    }
    bool is_idle() const
    {
        return !is_in_request_;
    }

    const Clock::time_point opened = Clock::now();
    std::string key;              // of its first valid token, while it has a seat
    bool has_unread_body = false; // the client may still be sending it
    // Earlier ones, of which TLS may still use one.
    std::vector<std::shared_ptr<const Certificate>> certificates;

  private:
    std::uint64_t input_so_far() const;
    void send_reset() const;
    void watch_hang_up();
    void report_hang_up();

    Loop &loop_;
    int fd_;
    Task on_hang_up_;
    Timer hang_up_;
    std::uint64_t n_inputs_ = 0;
    bool is_in_request_ = false;
    bool has_hung_up_ = false;
    bool resets_ = false;
    bool is_cut_ = false;
    std::optional<std::uint64_t> input_before_head_ = 0;
    std::optional<Clock::time_point> head_began_;
};

// Reads and discards what the client of a closed connection still sends. Otherwise the
// kernel would reset the connection, and the client could lose the answer.
class Lingering
{
  public:
    // It uses a duplicate of `fd`. `ended` may destroy it.
    Lingering(Loop &loop, int fd, Task ended);
    ~Lingering();
    Lingering(const Lingering &) = delete;
    Lingering &operator=(const Lingering &) = delete;

  private:
    Loop &loop_;
    int fd_;
    Timer timeout_;
};

} // namespace gateway
