// A feed of the library as server-sent events. It takes an event from the feed only when
// the socket has room.
#pragma once
#include "gateway/http/exchange.hpp"
#include "gateway/rest/event_writer.hpp"

#include <list>
#include <memory>
#include <string>

namespace gateway::rest
{

class EventStream;

// EventSource never connects again after an error status. So one that resumes gets the
// event `closed` in place of 503.
Answer refuse_reader(const Exchange &exchange, const Refusal &refusal);

// All streams of the gateway. Each feed has a queue of some megabytes, so only a few
// stalled readers keep their feeds. The others get new ones when they read again.
class Readers : public std::enable_shared_from_this<Readers>
{
  public:
    explicit Readers(Context &context)
        : context_(context), timer_(context.loop), leader_timer_(context.loop)
    {
    }
    bool is_crowd() const;

  private:
    friend class EventStream;

    void plan_check();
    void check();
    void plan_leader_check();
    void note_leader(bool is_known);

    Context &context_;
    std::list<EventStream *> streams_;
    std::list<EventStream *> returning_; // they read again, and wait for a new feed
    std::size_t stalled_bytes_ = 0;
    Timer timer_;
    Timer leader_timer_;
    bool is_check_planned_ = false;
    bool is_leader_check_planned_ = false;
};

class EventStream : public std::enable_shared_from_this<EventStream>
{
  public:
    EventStream(Exchange &exchange, std::shared_ptr<Readers> readers);
    virtual ~EventStream();
    EventStream(const EventStream &) = delete;
    EventStream &operator=(const EventStream &) = delete;

    // Answers the request when the feed is ready. `id` is that of the event `ready`.
    // If it is empty, open() announces this event.
    void start(std::string_view id);
    Source::State read(std::string &out);

  protected:
    // Asks the library for a feed, and then calls opened(). It runs again after a stall.
    virtual void open(Exchange &exchange) = 0;
    virtual void write(std::string &out, const debros_event &event) = 0;
    virtual bool needs_leader() const
    {
        return true;
    }

    void opened(debros_feed feed, const Error &error);
    // Adds an event without data, before those of the next feed.
    void announce(const char *name, std::string_view id);
    const Readers &readers() const
    {
        return *readers_;
    }
    EventWriter &writer()
    {
        return writer_;
    }

  private:
    friend class Readers;

    Source::State fill(std::string &out);
    Source::State take(std::string &out);
    void wake();
    void plan_comment();
    void close_feed();
    void give_up_feed();
    void forget_copy();

    std::weak_ptr<Exchange> exchange_;
    Context &context_;
    std::shared_ptr<Caller> caller_;
    SharedAccount account_;
    std::shared_ptr<Readers> readers_;
    std::list<EventStream *>::iterator place_;
    EventWriter writer_;
    Timer comment_timer_;
    debros_feed feed_ = 0;
    std::string next_; // goes out before the next event of the feed
    std::string copy_; // of the rest of an event, after its feed was given up
    Share copy_share_;
    Error failure_; // of open(), after the headers
    int n_leaderless_checks_ = 0;
    bool has_replied_ = false;
    bool is_opening_ = false;
    bool is_broken_ = false;
    bool waits_for_socket_ = false;
    bool was_checked_ = false; // since the last read()
};

} // namespace gateway::rest
