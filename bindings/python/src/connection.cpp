#include "connection.hpp"

#include "blocking.hpp"
#include "log.hpp"
#include "scope.hpp"
#include "semaphore.hpp"

#include <thread>
#ifdef DBR_LINUX
#include <sys/syscall.h>
#include <unistd.h>
#endif

namespace binding
{
namespace
{

unsigned forks; // that this process has come from since the module was loaded

// Only the main thread runs the handlers of signals.
constexpr std::chrono::milliseconds other_interval{1000};

// The module `threading` cannot tell: with green threads it names a greenlet.
bool may_be_main_thread()
{
#ifdef DBR_LINUX
    return syscall(SYS_gettid) == getpid();
#else
    return true;
#endif
}

// The library's own limit; 0: its default.
std::size_t half_of(std::size_t max_pending)
{
    return max_pending == 0 ? 2048 : (max_pending + 1) / 2;
}

// Counts as long as it lives, under the interpreter's lock.
class Counted
{
  public:
    explicit Counted(std::size_t &count) : count_(count)
    {
        count_++;
    }
    ~Counted()
    {
        count_--;
    }
    Counted(const Counted &) = delete;
    Counted &operator=(const Counted &) = delete;

  private:
    std::size_t &count_;
};

// Calls a method of a future, if somebody waits for it; names live as long as the
// process.
void call(py::handle object, py::handle name, py::handle argument)
{
    if (!object) {
        return;
    }
    PyObject *given = PyObject_CallMethodOneArg(object.ptr(), name.ptr(), argument.ptr());
    if (given == nullptr) { // it was done already: by somebody who is not us
        PyErr_Clear();
    }
    Py_XDECREF(given);
}

} // namespace

Connection::Connection(debros::Config config, py::object reply)
    : make_reply_(reply.is_none() ? py::object() : std::move(reply)),
      max_flying_(half_of(config.max_pending)), born_(forks)
{
    // A client needs no thread for its few callbacks. What belongs to a cluster never
    // stands still for them.
    is_blocking_client_ = !is_async() && config.client;
    config.callback_thread = !is_async() && !config.client;
    config.inline_callbacks = is_blocking_client_;
    config.only_dispatch = is_async(); // futures are their loop's alone
    config.log = push_log;
    node_ = std::make_shared<debros::Node>(config);
}

Connection::~Connection()
{
    close();
}

bool Connection::is_forked() const
{
    return born_ != forks;
}

void Connection::check_process() const
{
    if (is_forked()) {
        throw debros::Error(DEBROS_ESTATE, "this connection belongs to the process that "
                                           "this one was forked from: open a new "
                                           "connection");
    }
}

const std::shared_ptr<debros::Node> &Connection::node() const
{
    check_process();
    if (!node_) {
        throw debros::Error(DEBROS_ESTATE,
                            "the connection is closed: open a new connection");
    }
    return node_;
}

py::object Connection::run_task(std::unique_ptr<Task> made)
{
    // Another thread may close the connection. The task and its result use the node.
    auto kept = is_async() ? nullptr : node();
    std::shared_ptr<Task> task = std::move(made);
    Call call = [task](Done done) { return Task::start(task, std::move(done)); };
    if (debros_tx_scope own = scope::current(!is_async()); own.txs[0] != 0) {
        call = [own, inner = std::move(call)](Done done) {
            scope::Applied applied(own);
            return inner(std::move(done));
        };
    }
    return is_async() ? promise(std::move(call)) : block(call, *task);
}

// Of a thread that blocks.
void Connection::wait_for_turn()
{
    while (n_flying_ >= max_flying_) {
        if (PyErr_CheckSignals() != 0) { // Ctrl-C
            throw py::error_already_set();
        }
        Unlocked unlocked;
        std::this_thread::sleep_for(std::chrono::milliseconds{1});
    }
}

Connection::Wait::Wait(Connection &connection)
    : connection_(connection), node_(connection.node()), scope_(scope::current(true))
{
    connection_.wait_for_turn();
    connection_.n_flying_++;
    unlocked_.emplace();
}

Connection::Wait::~Wait()
{
    unlocked_.reset();
    connection_.n_flying_--;
}

debros::Patience Connection::Wait::patience()
{
    return [this] {
        return std::exchange(has_waited_, true) ? look_for_signals() : signal_interval;
    };
}

std::chrono::milliseconds Connection::Wait::look_for_signals()
{
    unlocked_.reset();
    if (PyErr_CheckSignals() != 0) { // Ctrl-C
        error_ = std::make_exception_ptr(py::error_already_set());
    }
    unlocked_.emplace();
    if (error_) {
        return std::chrono::milliseconds{0};
    }
    return may_be_main_thread() ? signal_interval : other_interval;
}

void Connection::Wait::end()
{
    unlocked_.reset();
    if (error_) {
        std::rethrow_exception(error_);
    }
}

py::object Connection::block(const Call &call, Task &task)
{
    // The task can outlive this call, on the thread of the callbacks.
    std::unique_ptr<Task, void (*)(Task *)> guard(&task, [](Task *t) { t->forget(); });
    wait_for_turn();
    Counted counted(n_flying_);
    auto arrived = std::make_shared<Semaphore>(); // the answer may come when we have gone
    auto canceler = call([arrived](const std::shared_ptr<Task> &) { arrived->post(); });
    while (!arrived->wait()) {
        if (PyErr_CheckSignals() != 0) { // Ctrl-C
            canceler.cancel();
            throw py::error_already_set();
        }
    }
    return task.value();
}

py::object Connection::promise(Call call)
{
    py::object reply = make_reply_();
    (void)node(); // Python has run since the call was made, and may have closed it
    PyObject *key = py::object(reply).release().ptr(); // ours until it is settled
    replies_.emplace(key, Reply{});
    if (std::exchange(goes_first_, false) ? n_flying_ < max_flying_ * 3 / 2
                                          : n_flying_ < max_flying_ && waiting_.empty()) {
        start(key, call);
    } else {
        waiting_.emplace_back(key, std::move(call));
    }
    return reply;
}

void Connection::start(PyObject *key, const Call &call)
{
    n_flying_++;
    auto canceler = call([this, key](const std::shared_ptr<Task> &task) {
        py::gil_scoped_acquire gil;
        settle(key, *task);
    });
    auto found = replies_.find(key); // an error at once has settled it
    if (found != replies_.end()) {
        found->second.canceler = std::move(canceler);
        found->second.is_started = true;
    }
}

void Connection::settle(PyObject *key, Task &task)
{
    n_flying_--;
    auto future = py::reinterpret_borrow<py::object>(key);
    py::object reply = take_reply(key);
    py::object outcome;
    try { // also when nobody waits: what is made may have to be closed
        outcome = task.value();
        set_result(reply, outcome);
    } catch (const debros::Error &error) {
        outcome = to_python(error);
        set_error(reply, outcome);
    } catch (py::error_already_set &error) {
        outcome = error.value();
        set_error(reply, outcome);
    }
    if (!reply) {
        static const py::handle name = PyUnicode_InternFromString("end_canceled");
        call(future, name, outcome);
    }
}

std::shared_ptr<void> Connection::count_wait() const
{
    std::size_t most = max_flying_ / 2;
    if (static_cast<std::size_t>(waits_.use_count()) > most) {
        throw debros::Error(DEBROS_EBUSY, std::to_string(most) +
                                              " takes wait already: raise max_pending of "
                                              "the connection, or open another one");
    }
    return waits_;
}

void Connection::dispatch()
{
    if (is_open()) {
        auto node = node_;
        node->dispatch(turn);
        start_waiting();
    }
}

void Connection::start_waiting()
{
    while (!waiting_.empty() && n_flying_ < max_flying_) {
        auto [key, call] = std::move(waiting_.front());
        waiting_.pop_front();
        auto found = replies_.find(key);
        if (found->second.is_canceled) {
            take_reply(key);
        } else {
            start(key, call);
        }
    }
}

bool Connection::cancel(py::handle reply)
{
    auto found = replies_.find(reply.ptr());
    if (found == replies_.end() || is_forked()) {
        return false;
    }
    bool is_started = found->second.is_started;
    found->second.is_canceled = true;
    found->second.canceler.cancel();
    return is_started;
}

void Connection::release_locks()
{
    using Clock = std::chrono::steady_clock;
    if (wants_locks_.exchange(false)) { // a member can be silent
        lock_calls_until_ = Clock::now() + std::chrono::seconds{1};
    }
    while (!locks_.empty()) {
        (*locks_.begin())->take_away();
    }
    if (has_locks()) {
        const auto end = lock_calls_until_;
        Released released;
        while (lock_calls_.use_count() > 1 && Clock::now() < end) {
            std::this_thread::sleep_for(std::chrono::milliseconds{1});
        }
    }
}

// What is pending completes futures where the node ends: on this thread, and on none of
// those that still wait in the library.
void Connection::wait_for_others(const std::shared_ptr<debros::Node> &node)
{
    if (node.use_count() > 1) {
        node->stop().then([](const debros::Result<debros::Done> &) {});
    }
    while (node.use_count() > 1) {
        std::this_thread::sleep_for(std::chrono::milliseconds{1});
    }
}

void Connection::close()
{
    if (!is_forked()) {
        release_locks();
    }
    auto node = std::move(node_);
    node_ = nullptr;
    if (is_forked()) { // its threads are not here: nothing of it can be ended
        new std::shared_ptr<debros::Node>(std::move(node));
        return;
    }
    while (!waiting_.empty()) {
        auto key = waiting_.front().first;
        waiting_.pop_front();
        if (py::object reply = take_reply(key)) {
            set_error(reply, to_python(debros::Error(DEBROS_ECANCELED,
                                                     "the connection was closed")));
        }
    }
    Released released;
    if (node && !is_async()) {
        (void)node->stop().wait(); // subscriptions may keep it
    } else if (node) {
        wait_for_others(node);
    }
    node.reset();
}

void Connection::close_all(const py::iterable &connections)
{
    for (py::handle connection : connections) {
        connection.attr("close")();
    }
    end_log();
    const int patience_ms = 2000; // their threads have an answer now
    for (int i = 0; i < patience_ms && Unlocked::count() > 0; i++) {
        Released released;
        std::this_thread::sleep_for(std::chrono::milliseconds{1});
    }
}

py::object Connection::take_reply(PyObject *key)
{
    auto reply = py::reinterpret_steal<py::object>(key);
    auto found = replies_.find(key);
    bool is_wanted = !found->second.is_canceled;
    replies_.erase(found);
    return is_wanted ? reply : py::object();
}

void Connection::set_result(py::handle future, py::handle value)
{
    static const py::handle name = PyUnicode_InternFromString("set_result");
    call(future, name, value);
}

void Connection::set_error(py::handle future, py::handle error)
{
    static const py::handle name = PyUnicode_InternFromString("set_exception");
    call(future, name, error);
}

void Connection::forked()
{
    forks++;
    Unlocked::forget();
    forget_log();
}

} // namespace binding
