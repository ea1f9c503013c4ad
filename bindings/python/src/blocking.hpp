// Calls that block in the library itself, whatever the connection: locks and backups. For
// asyncio they run on threads of their own: debros/_open.py.
#pragma once
#include "connection.hpp"

namespace binding
{

// A lock of the cluster, until release() or until nobody has this object any more.
class Lock : public std::enable_shared_from_this<Lock>
{
  public:
    // Waits for it at most `patience`; below 0: for ever, or until `go_on` says False.
    Lock(std::shared_ptr<Connection> connection, const std::string &ns, std::string name,
         std::chrono::milliseconds ttl, std::chrono::milliseconds patience,
         py::object go_on);
    ~Lock();
    Lock(const Lock &) = delete;
    Lock &operator=(const Lock &) = delete;

    std::uint64_t number() const
    {
        return number_;
    }
    double left() const; // seconds
    // Others may have it, or have had it before release().
    bool is_lost() const;
    // False: it was lost before. Harmless twice.
    bool release();
    // Releases it for a connection that closes. Its holder has lost it.
    void take_away();

  private:
    std::shared_ptr<Connection> connection_;
    std::shared_ptr<debros::Node> node_; // outlives the lock
    std::unique_ptr<debros::Lock> lock_;
    std::uint64_t number_ = 0;
    bool was_held_ = true; // until release()
    bool is_taken_away_ = false;
};

// A namespace as a file, and back. `go_on` is told bytes and of how many; False ends it.
debros::BackupResult back_up(const Connection &connection, const std::string &ns,
                             const std::string &path, bool replace, py::object go_on);
debros::BackupResult restore(const Connection &connection, const std::string &ns,
                             const std::string &path, py::object go_on);

} // namespace binding
