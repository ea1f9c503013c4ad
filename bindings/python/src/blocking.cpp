#include "blocking.hpp"

#include "unlocked.hpp"

#include <exception>

namespace binding
{
namespace
{

// What the library asks on its way: Python, whether to go on. A signal ends it, too.
class Asker
{
  public:
    explicit Asker(py::object ask) : ask_(std::move(ask))
    {
    }
    template <typename... Args> bool operator()(Args... args)
    {
        py::gil_scoped_acquire gil;
        try {
            if (PyErr_CheckSignals() != 0) {
                throw py::error_already_set();
            }
            return ask_.is_none() || !ask_(args...).is(py::bool_(false));
        } catch (const py::error_already_set &) {
            error_ = std::current_exception();
            return false;
        }
    }
    // `call`, without the interpreter's lock. Throws what Python has thrown meanwhile.
    template <typename Call> auto run(Call call)
    {
        try {
            Unlocked unlocked;
            return call();
        } catch (const debros::Error &) {
            if (error_) {
                std::rethrow_exception(std::exchange(error_, nullptr));
            }
            throw;
        }
    }

  private:
    py::object ask_;
    std::exception_ptr error_;
};

using Progress = std::function<bool(std::uint64_t, std::uint64_t)>;

} // namespace

Lock::Lock(std::shared_ptr<Connection> connection, const std::string &ns,
           std::string name, std::chrono::milliseconds ttl,
           std::chrono::milliseconds patience, py::object go_on)
    : connection_(std::move(connection)), node_(connection_->node())
{
    auto call = connection_->begin_lock_call();
    auto check_open = [this] {
        if (!connection_->wants_locks()) {
            release();
            throw debros::Error(DEBROS_ECANCELED, "the connection was closed");
        }
    };
    check_open();
    Asker asker(std::move(go_on));
    auto is_wanted = [&] { return asker() && connection_->wants_locks(); };
    lock_ = asker.run([&] {
        return std::make_unique<debros::Lock>(node_->ns(ns).kv(), std::move(name), ttl,
                                              patience, is_wanted);
    });
    number_ = lock_->number();
    connection_->add_lock(this);
    check_open();
}

Lock::~Lock()
{
    release();
}

double Lock::left() const
{
    return lock_ ? std::chrono::duration<double>(lock_->left()).count() : 0;
}

bool Lock::is_lost() const
{
    return lock_ ? lock_->is_lost() : is_taken_away_ || !was_held_;
}

void Lock::take_away()
{
    auto self = shared_from_this(); // its holder may drop it while release() waits
    is_taken_away_ = true;
    release();
}

bool Lock::release()
{
    auto node = std::move(node_);
    auto lock = std::move(lock_);
    if (!lock) {
        return was_held_;
    }
    connection_->remove_lock(this);
    if (connection_->is_forked()) { // the thread that renews it is in another process
        new std::shared_ptr<debros::Node>(std::move(node));
        (void)lock.release();
        return was_held_;
    }
    auto call = connection_->begin_lock_call();
    bool was_held = false;
    {
        Unlocked unlocked;
        was_held = lock->release();
        lock.reset();
        node.reset();
    }
    was_held_ = was_held;
    return was_held;
}

debros::BackupResult back_up(const Connection &connection, const std::string &ns,
                             const std::string &path, bool replace, py::object go_on)
{
    auto node = connection.node();
    Asker asker(std::move(go_on));
    Progress progress = std::ref(asker);
    return asker.run([&] {
        return node->backup({path, ns, replace, std::chrono::milliseconds{0}, progress});
    });
}

debros::BackupResult restore(const Connection &connection, const std::string &ns,
                             const std::string &path, py::object go_on)
{
    auto node = connection.node();
    Asker asker(std::move(go_on));
    Progress progress = std::ref(asker);
    return asker.run([&] {
        return node->restore({path, ns, false, std::chrono::milliseconds{0}, progress});
    });
}

} // namespace binding
