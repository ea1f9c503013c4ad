// A node or client, and how Python waits for its answers: an asyncio future for each
// call, or a thread that blocks without the interpreter's lock.
#pragma once
#include "convert.hpp"
#include "scope.hpp"
#include "task.hpp"
#include "unlocked.hpp"

#include <atomic>
#include <deque>
#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <unordered_map>
#include <utility>

namespace binding
{

class Lock;

class Connection
{
  public:
    // `reply` makes a future for the loop that watches event_fd(); None: calls block.
    Connection(debros::Config config, py::object reply);
    // Stops the node if it runs; pending calls end.
    ~Connection();
    Connection(const Connection &) = delete;
    Connection &operator=(const Connection &) = delete;

    // Throws StateError once it is closed, and in a forked child: threads stay behind.
    const std::shared_ptr<debros::Node> &node() const;
    // Throws StateError in a forked child.
    void check_process() const;
    bool is_forked() const;
    bool is_open() const
    {
        return node_ && !is_forked();
    }
    bool is_async() const
    {
        return static_cast<bool>(make_reply_);
    }

    // Runs `operation`: gives its future, or its value. `convert` makes that of the
    // Result, and throws an error.
    template <typename T, typename Convert>
    py::object run(debros::Operation<T> operation, Convert convert)
    {
        if (!is_blocking_client_) {
            return run_by_callback(std::move(operation), convert);
        }
        Wait wait(*this);
        debros::Result<T> result = std::move(operation).wait(wait.patience());
        wait.end();
        return convert(std::move(result));
    }
    // The same for a start and a stop. They do not end at once when they are canceled,
    // so Ctrl-C leaves them behind.
    py::object run_long(debros::Operation<debros::Done> operation)
    {
        return run_by_callback(std::move(operation), convert_result<debros::Done>);
    }
    template <typename T> py::object run(debros::Operation<T> operation)
    {
        return run(std::move(operation), convert_result<T>);
    }

    // Async: the next call may be that of a holder of the lease. The calls under way may
    // all wait for it, so it does not wait for them.
    void go_first(bool is_first)
    {
        goes_first_ = is_first;
    }

    // A take that may wait keeps the result until it ends. Throws BusyError if such takes
    // would leave no turn for other calls.
    std::shared_ptr<void> count_wait() const;

    // Async: completes futures for what has arrived.
    void dispatch();
    // Async: nobody waits for this future any more. True: the library has the call. At
    // its end, the future's end_canceled() gets the result or the error.
    bool cancel(py::handle reply);
    void close();

    // Those that are held: they are let go of before the connection ends.
    void add_lock(Lock *lock)
    {
        locks_.insert(lock);
    }
    void remove_lock(Lock *lock)
    {
        locks_.erase(lock);
    }
    bool has_locks() const
    {
        return !is_forked() && (!locks_.empty() || lock_calls_.use_count() > 1);
    }
    // A take or a release keeps the result until it has ended.
    std::shared_ptr<void> begin_lock_call() const
    {
        return lock_calls_;
    }
    // False after release_locks().
    bool wants_locks() const
    {
        return wants_locks_;
    }
    // Also waits for those calls, or their keys would stay for their time to live.
    void release_locks();

    py::object future() const
    {
        return make_reply_();
    }
    static void set_result(py::handle future, py::handle value);

    // At the interpreter's end.
    static void close_all(const py::iterable &connections);
    // In a forked child, once: all connections are the parent's.
    static void forked();

  private:
    // Callbacks of one turn of the loop, which has others to run.
    static constexpr std::size_t turn = 256;

    struct Reply {
        debros::Canceler canceler{};
        bool is_started = false;
        bool is_canceled = false;
    };

    // This thread waits inside the library, where it can run the client's loop. Until
    // end() it does not have the interpreter's lock.
    class Wait
    {
      public:
        explicit Wait(Connection &connection);
        ~Wait();
        Wait(const Wait &) = delete;
        Wait &operator=(const Wait &) = delete;
        // Runs the handlers of signals, and cancels the call if one raises an exception.
        debros::Patience patience();
        // Throws that exception.
        void end();

      private:
        std::chrono::milliseconds look_for_signals();

        Connection &connection_;
        std::shared_ptr<debros::Node> node_; // another thread may close the connection
        scope::Applied scope_;
        std::exception_ptr error_;
        bool has_waited_ = false;
        std::optional<Unlocked> unlocked_;
    };

    using Done = Task::Done;
    using Call = std::function<debros::Canceler(Done)>;

    template <typename T> static py::object convert_result(debros::Result<T> &&result)
    {
        return to_python(std::move(result).value());
    }

    template <typename T, typename Convert>
    py::object run_by_callback(debros::Operation<T> &&operation, Convert convert)
    {
        Task *task = new TaskOf<T, Convert>(std::move(operation), std::move(convert));
        return run_task(std::unique_ptr<Task>(task));
    }

    py::object run_task(std::unique_ptr<Task> made);
    py::object promise(Call call);
    py::object block(const Call &call, Task &task);
    void wait_for_turn();
    void start(PyObject *key, const Call &call);
    void settle(PyObject *key, Task &task);
    // Nothing: nobody waits for it.
    py::object take_reply(PyObject *key);
    static void set_error(py::handle future, py::handle error);
    void start_waiting();
    static void wait_for_others(const std::shared_ptr<debros::Node> &node);

    std::shared_ptr<debros::Node> node_;
    py::object make_reply_;
    std::unordered_map<PyObject *, Reply> replies_;
    std::deque<std::pair<PyObject *, Call>> waiting_;
    // Calls that the library has. Others wait for their turn, so that no more are under
    // way than half of its own limit: it refuses what comes beyond that.
    std::size_t n_flying_ = 0;
    std::size_t max_flying_;
    std::shared_ptr<void> waits_ = std::make_shared<char>(); // each has a copy
    bool is_blocking_client_ = false;
    bool goes_first_ = false;
    std::set<Lock *> locks_;
    std::shared_ptr<void> lock_calls_ = std::make_shared<char>(); // each has a copy
    std::chrono::steady_clock::time_point lock_calls_until_; // the wait for them ends
    std::atomic<bool> wants_locks_{true};
    unsigned born_; // after so many forks
};

} // namespace binding
