// debros.hpp - the C++17 interface of debros.h. With C++20 it also supports co_await.
//
//     debros::Node node(config);
//     node.start().get();
//     auto sql = node.ns("shop").sql();
//     sql.exec("INSERT INTO item(name, price) VALUES (?, ?)", "cup", 450).get();
//     for (auto row : sql.query("SELECT name, price FROM item").get()) {
//         use(row["name"].as<std::string>(), row["price"].as<std::int64_t>());
//     }
//
// Each call returns an Operation. It starts when you choose how to receive the result:
// then(done), future(), wait(), get() or co_await.
#pragma once
#include "detail/backup.hpp"
#include "detail/cluster.hpp"
#include "detail/config.hpp"
#include "detail/dht.hpp"
#include "detail/error.hpp"
#include "detail/kv.hpp"
#include "detail/lock.hpp"
#include "detail/metrics.hpp"
#include "detail/net.hpp"
#include "detail/operation.hpp"
#include "detail/pubsub.hpp"
#include "detail/records.hpp"
#include "detail/requests.hpp"
#include "detail/roles.hpp"
#include "detail/seal.hpp"
#include "detail/secret.hpp"
#include "detail/sql.hpp"
#include "detail/stream.hpp"
#include "detail/streams.hpp"
#include "detail/tx.hpp"
#include "detail/value.hpp"

namespace debros
{

// Access to one namespace. It is cheap to copy and must not outlive its node.
class Namespace
{
  public:
    Namespace(debros_node *node, std::string name) : node_(node), name_(std::move(name))
    {
    }
    Sql sql() const
    {
        return Sql(node_, name_);
    }
    Kv kv() const
    {
        return Kv(node_, name_);
    }
    Pubsub pubsub() const
    {
        return Pubsub(node_, name_);
    }
    Streams streams() const
    {
        return Streams(node_, name_);
    }
    // The same namespace with end-to-end encryption. `seal` is NAME or CREATOR/NAME.
    Sealed sealed(std::string seal) const
    {
        return Sealed(node_, name_, std::move(seal));
    }
    // All seals of the namespace. One whose keys no owner has signed has the epoch 0.
    Operation<std::vector<SealInfo>> seals() const
    {
        return {detail::make_call(node_, debros_seal_list, detail::SealInputs{name_, ""}),
                detail::answer<std::vector<SealInfo>, debros_sealed, detail::read_seals>};
    }
    const std::string &name() const noexcept
    {
        return name_;
    }

  private:
    debros_node *node_;
    std::string name_;
};

// A node or, with Config::client, a client. The destructor stops it, completes pending
// operations with ECANCELED, and blocks until then. Never destroy a node in a callback,
// or while another thread waits for it: call stop(), and join that thread first.
class Node
{
  public:
    explicit Node(const Config &config) : log_(std::make_unique<Log>(config.log))
    {
        debros_node *node = nullptr;
        debros_detail detail{};
        detail::ConfigView view(config, log_.get());
        if (int err = debros_node_create(&node, view.get(), &detail)) {
            throw Error(err, detail);
        }
        node_ = node;
    }
    Node(Node &&other) noexcept
        : log_(std::move(other.log_)), node_(std::exchange(other.node_, nullptr))
    {
    }
    Node &operator=(Node &&other) noexcept
    {
        if (this != &other) {
            destroy();
            log_ = std::move(other.log_);
            node_ = std::exchange(other.node_, nullptr);
        }
        return *this;
    }
    ~Node()
    {
        destroy();
    }

    Operation<Done> start()
    {
        return life(debros_start);
    }
    // Stops the node in an orderly way. Afterwards the object can only be destroyed.
    Operation<Done> stop()
    {
        return life(debros_stop);
    }

    Namespace ns(std::string name) const
    {
        return Namespace(node_, std::move(name));
    }
    Sql sql() const
    {
        return ns("default").sql();
    }

    Pubsub pubsub() const
    {
        return ns("default").pubsub();
    }

    Streams streams() const
    {
        return ns("default").streams();
    }

    Dht dht() const
    {
        return Dht(node_);
    }

    Operation<Status> status()
    {
        return net<Status, detail::read_status>(debros_status_get);
    }
    // Measures the health now. A client gets the health of its member.
    Operation<Health> health()
    {
        return net<Health, detail::read_health>(debros_health_get);
    }
    // The counters, gauges and histograms. A client gets those of its member.
    Operation<Metrics> metrics()
    {
        return {
            detail::make_call(node_, debros_metrics_get, detail::MetricsInputs{}),
            detail::answer<Metrics, debros_metrics, detail::read_metrics>};
    }
    // All peers, or only those that offer a service: "database", "dht".
    Operation<std::vector<Peer>> peers(std::string service = "")
    {
        return net<std::vector<Peer>, detail::read_peers<debros_net>>(debros_peers, "", 0,
                                                                      std::move(service));
    }
    // Finds the addresses of the peer with this id.
    Operation<Peer> find_peer(std::string peer)
    {
        return net<Peer, detail::read_peer>(debros_find_peer, std::move(peer));
    }
    // Closes the connections to the peer with this id. The node soon connects to members
    // again.
    Operation<Done> disconnect(std::string peer)
    {
        return net<Done, detail::read_done>(debros_disconnect, std::move(peer));
    }
    // Returns the id of the peer that answered.
    Operation<std::string> connect(std::string addr)
    {
        return net<std::string, detail::read_text>(debros_connect, std::move(addr));
    }
    Operation<std::chrono::microseconds> ping(std::string addr)
    {
        return net<std::chrono::microseconds, detail::read_rtt>(debros_ping,
                                                                std::move(addr));
    }
    Operation<Peer> identify(std::string addr)
    {
        return net<Peer, detail::read_peer>(debros_identify, std::move(addr));
    }
    Operation<Done> create_namespace(std::string name)
    {
        return net<Done, detail::read_done>(debros_ns_create, std::move(name));
    }
    // The same in a Raft group, or in debros::new_group. Returns the group.
    Operation<std::uint64_t> create_namespace(std::string name, std::uint64_t group)
    {
        return create_namespace(std::move(name), group, 0);
    }
    // The same with partitions: see docs/use/partitions.md. In debros::any_group they are
    // spread over the groups.
    Operation<std::uint64_t> create_namespace(std::string name, std::uint64_t group,
                                              std::uint64_t partitions)
    {
        detail::NsInputs inputs{std::move(name)};
        inputs.group = group;
        inputs.partitions = partitions;
        return manage<std::uint64_t, detail::read_group>(debros_ns_create_in,
                                                         std::move(inputs));
    }
    // Moves namespaces of one group to a new group, and returns it. Their writes wait
    // meanwhile. Large ones need a long timeout().
    Operation<std::uint64_t> move_namespaces(std::vector<std::string> names)
    {
        detail::NsInputs inputs;
        if (!names.empty()) {
            inputs.ns = names.front();
            inputs.names.assign(names.begin() + 1, names.end());
        }
        return manage<std::uint64_t, detail::read_group>(debros_ns_move,
                                                         std::move(inputs));
    }
    // Cancels the move that has this namespace.
    Operation<Done> cancel_move(std::string name)
    {
        return manage(debros_ns_move_cancel, {std::move(name)});
    }
    Operation<std::vector<Group>> groups()
    {
        return manage<std::vector<Group>, detail::read_groups>(debros_group_list, {});
    }
    // Begins to move the replica of a group from one member to another.
    Operation<Done> move_replica(std::uint64_t group, std::string from, std::string to)
    {
        detail::NsInputs inputs{"", "", std::move(from)};
        inputs.group = group;
        inputs.to_peer = std::move(to);
        return manage(debros_group_move, std::move(inputs));
    }
    // Ends a group without namespaces. See debros_group_end() for `forget_names`.
    Operation<Done> end_group(std::uint64_t group, bool forget_names = false)
    {
        detail::NsInputs inputs{};
        inputs.group = group;
        inputs.now = forget_names;
        return manage(debros_group_end, std::move(inputs));
    }
    Operation<std::vector<std::string>> namespaces()
    {
        return net<std::vector<std::string>, detail::read_names>(debros_ns_list);
    }
    // The namespaces that undrop_namespace() can bring back.
    Operation<std::vector<DroppedNamespace>> dropped_namespaces()
    {
        return manage<std::vector<DroppedNamespace>, detail::read_dropped>(
            debros_ns_list_dropped, {});
    }
    // Creates a join token that can be used once. 0 seconds: it is valid for an hour.
    Operation<std::string> invite(std::chrono::seconds ttl = std::chrono::seconds{0})
    {
        return net<std::string, detail::read_text>(debros_invite, "",
                                                   detail::to_ttl_s(ttl));
    }
    // The join tokens that can still be used.
    Operation<std::vector<Token>> invites()
    {
        return manage<std::vector<Token>, detail::read_tokens>(debros_invite_list, {});
    }
    // `token` is the id or the text of a join token.
    Operation<Done> cancel_invite(std::string token)
    {
        return manage(debros_invite_cancel, {"", "", std::move(token)});
    }

    // Gives roles to a key: "writer", "reader,publisher". They replace its earlier roles
    // in this namespace. The name "*" means all namespaces, and the cluster.
    Operation<Done> grant(std::string name, std::string roles, std::string peer,
                          std::string note = "")
    {
        return manage(debros_ns_grant, {std::move(name), std::move(roles),
                                        std::move(peer), std::move(note)});
    }
    // The same, but the roles end after `ttl`.
    Operation<Done> grant_for(std::string name, std::string roles, std::string peer,
                              std::chrono::seconds ttl, std::string note = "")
    {
        detail::NsInputs inputs{std::move(name), std::move(roles), std::move(peer),
                                std::move(note)};
        inputs.ttl = ttl;
        return manage(debros_ns_grant_for, std::move(inputs));
    }
    // The roles of all keys in all namespaces, or those that `peer` has or has given.
    Operation<std::vector<Grant>> grants(std::string peer = "")
    {
        return manage<std::vector<Grant>, detail::read_grants>(debros_ns_grants,
                                                               {"", "", std::move(peer)});
    }
    // Takes the roles of a key or an HTTP token away. If `peer` is an access code or its
    // id, cancels it.
    Operation<Done> revoke(std::string name, std::string peer)
    {
        return manage(debros_ns_revoke, {std::move(name), "", std::move(peer)});
    }
    // Creates a code for Config::invite of `uses` clients. 0 seconds: valid for 7 days.
    Operation<std::string> access_code(std::string name, std::string roles,
                                       std::uint32_t uses = 1,
                                       std::chrono::seconds ttl = std::chrono::seconds{0})
    {
        detail::NsInputs inputs{std::move(name), std::move(roles)};
        inputs.uses = uses;
        inputs.ttl = ttl;
        return manage<std::string, detail::read_code>(debros_ns_code, std::move(inputs));
    }
    // Creates a token for HTTP, whose key has these roles. 0 seconds: they never end.
    Operation<std::string> http_token(std::string name, std::string roles,
                                      std::string note = "",
                                      std::chrono::seconds ttl = std::chrono::seconds{0})
    {
        detail::NsInputs inputs{std::move(name), std::move(roles), "", std::move(note)};
        inputs.ttl = ttl;
        return manage<std::string, detail::read_code>(debros_ns_token, std::move(inputs));
    }
    // The access codes of a namespace that can still be used; "*": of all namespaces.
    Operation<std::vector<Token>> access_codes(std::string name = "*")
    {
        return manage<std::vector<Token>, detail::read_tokens>(debros_ns_codes,
                                                               {std::move(name)});
    }
    // The roles of this key.
    Operation<std::vector<Grant>> whoami()
    {
        return manage<std::vector<Grant>, detail::read_grants>(debros_whoami, {});
    }
    // Only an admin sees the grants of other keys.
    Operation<NamespaceInfo> show_namespace(std::string name)
    {
        return manage<NamespaceInfo, detail::read_ns_info>(debros_ns_show,
                                                           {std::move(name)});
    }
    // Sets "backup" (ms), "read_only" (1), "rqlite_no_foreign_keys" (1), a NamespaceLimit
    // such as "max_size", or its ceiling, such as "max_size.ceiling". 0 removes it.
    Operation<Done> set_namespace(std::string name, std::string setting,
                                  std::uint64_t value)
    {
        detail::NsInputs inputs{std::move(name)};
        inputs.setting = std::move(setting);
        inputs.value = value;
        return manage(debros_ns_set, std::move(inputs));
    }
    // Keeps the leaders of all groups in this zone, while it has a member that can lead.
    // "" removes the setting.
    Operation<Done> set_leader_zone(std::string zone)
    {
        detail::NsInputs inputs{"*"};
        inputs.setting = "leader_zone";
        inputs.zone = std::move(zone);
        return manage(debros_ns_set, std::move(inputs));
    }
    // The namespace is erased after 7 days, or with `now` at once.
    Operation<Done> drop_namespace(std::string name, bool now = false)
    {
        detail::NsInputs inputs{std::move(name)};
        inputs.now = now;
        return manage(debros_ns_drop, std::move(inputs));
    }
    Operation<Done> undrop_namespace(std::string name)
    {
        return manage(debros_ns_undrop, {std::move(name)});
    }

    // These three functions block like Operation::wait().
    BackupResult backup(const Backup &backup)
    {
        return detail::run_backup(debros_backup_make, node_, backup);
    }
    BackupResult restore(const Backup &backup)
    {
        return detail::run_backup(debros_backup_restore, node_, backup);
    }
    // Creates the namespace `to` with the tables and keys of `from`, through a file in
    // TMPDIR. `progress` is called for the backup, and then for the restore. If it
    // fails halfway, erase the copy.
    BackupResult copy_namespace(const std::string &from, const std::string &to,
                                const decltype(Backup::progress) &progress = nullptr)
    {
        detail::TemporaryFile temporary;
        Backup file{temporary.path(), from};
        file.progress = progress;
        backup(file);
        if (std::uint64_t partitions = count_partitions(from)) {
            create_namespace(to, any_group, partitions).get();
        } else {
            create_namespace(to).get();
        }
        file.ns = to;
        return restore(file);
    }
    // 0: the namespace has no partitions. It blocks, and throws Error.
    std::uint64_t count_partitions(const std::string &name)
    {
        auto shown = show_namespace(name).wait();
        bool is_old = !shown && (shown.error().err() == DEBROS_EINVAL ||
                                 shown.error().reason() == DEBROS_REASON_OLD_VERSION);
        return is_old ? 0 : shown.value().partition_groups.size();
    }

    // All members of the cluster, as the leader sees them.
    Operation<std::vector<Member>> members()
    {
        return cluster<std::vector<Member>, detail::read_members>(debros_cluster_members);
    }
    // What one member last knew, and who answers it now. It needs no majority.
    Operation<Survey> survey()
    {
        return cluster<Survey, detail::read_survey>(debros_cluster_survey);
    }
    // Removes the member with this peer id from the cluster.
    Operation<Done> remove_member(std::string peer)
    {
        return cluster<Done, detail::read_nothing>(debros_cluster_remove,
                                                   std::move(peer));
    }
    // The same, although its replicas cannot leave yet.
    Operation<Done> force_remove_member(std::string peer)
    {
        return cluster<Done, detail::read_nothing>(debros_cluster_force_remove,
                                                   std::move(peer));
    }
    // Takes a removal back, while the member still has a replica.
    Operation<Done> cancel_removal(std::string peer)
    {
        return cluster<Done, detail::read_nothing>(debros_cluster_cancel_remove,
                                                   std::move(peer));
    }
    // What speaks against stopping these members together now; empty: nothing.
    Operation<std::vector<Obstacle>>
    stop_obstacles(const std::vector<std::string> &members)
    {
        std::string all;
        for (const std::string &member : members) {
            all += (all.empty() ? "" : " ") + member;
        }
        return cluster<std::vector<Obstacle>, detail::read_obstacles>(
            debros_cluster_can_stop, std::move(all));
    }
    // Makes another voter the leader; "": the most suitable one.
    Operation<Done> transfer_leadership(std::string peer = "")
    {
        return cluster<Done, detail::read_nothing>(debros_cluster_transfer,
                                                   std::move(peer));
    }
    // All replicas check the pages of `ns`; "": all pages. Repeat it with the `run` of
    // the result while one is checking or repairing.
    Operation<Verification> verify(std::string ns = "", std::uint64_t run = 0)
    {
        return {detail::make_call(node_, debros_cluster_verify,
                                  detail::VerifyInputs{std::move(ns), run}),
                detail::answer<Verification, debros_verify, detail::read_verification>};
    }

    // The running requests and open transactions of the cluster that this key may see;
    // "": of all namespaces.
    Operation<RequestList> requests(std::string ns = "")
    {
        return {detail::make_call(node_, debros_requests_list,
                                  detail::RequestsInputs{std::move(ns), ""}),
                detail::answer<RequestList, debros_requests, detail::read_requests>};
    }
    // The last requests that have taken longer than Config::slow_request.
    Operation<RequestList> slow_requests(std::string ns = "")
    {
        return {detail::make_call(node_, debros_requests_slow,
                                  detail::RequestsInputs{std::move(ns), ""}),
                detail::answer<RequestList, debros_requests, detail::read_requests>};
    }
    // The request with this id fails with ECANCELED, and a transaction is rolled back.
    Operation<Done> cancel_request(std::string id)
    {
        return {detail::make_call(node_, debros_requests_cancel,
                                  detail::RequestsInputs{"", std::move(id)}),
                detail::answer<Done, debros_requests, detail::read_canceled>};
    }

    // Throws an error if the node has stopped by itself, for example because its disk
    // failed.
    void check() const
    {
        debros_detail detail = {};
        if (int err = debros_node_check(node_, &detail)) {
            throw Error(err, detail);
        }
    }
    // "" until the identity is known: see debros_node_peer_id().
    std::string peer_id() const
    {
        return debros_node_peer_id(node_);
    }
    std::vector<std::string> listen_addrs() const
    {
        std::vector<std::string> addrs;
        while (const char *addr = debros_node_listen_addr(node_, addrs.size())) {
            addrs.emplace_back(addr);
        }
        return addrs;
    }

    // For programs with an event loop of their own and Config::callback_thread = false.
    int event_fd() const
    {
        return debros_event_fd(node_);
    }
    int dispatch(std::size_t max = 0)
    {
        return debros_dispatch(node_, max);
    }

    // For functions of debros.h that this class does not have.
    debros_node *handle() const noexcept
    {
        return node_;
    }

  private:
    using Life = int (*)(debros_node *, debros_req *, debros_req_cb);
    using Net = int (*)(debros_node *, debros_net *, debros_net_cb);

    Operation<Done> life(Life submit)
    {
        return {detail::make_call(node_, submit, detail::NoInputs{}),
                [](const detail::Call &) { return Done{}; }};
    }
    template <typename T, T (*Read)(const debros_net &)>
    Operation<T> net(Net submit, std::string target = "", std::uint32_t ttl_s = 0,
                     std::string service = "")
    {
        detail::NetInputs inputs{std::move(target), ttl_s, std::move(service)};
        return {detail::make_call(node_, submit, std::move(inputs)),
                detail::answer<T, debros_net, Read>};
    }

    using Cluster = int (*)(debros_node *, debros_cluster *, debros_cluster_cb);
    template <typename T, T (*Read)(const debros_cluster &)>
    Operation<T> cluster(Cluster submit, std::string target = "")
    {
        return {detail::make_call(node_, submit,
                                  detail::ClusterInputs{std::move(target)}),
                detail::answer<T, debros_cluster, Read>};
    }

    using Manage = int (*)(debros_node *, debros_ns *, debros_ns_cb);
    template <typename T = Done, T (*Read)(const debros_ns &) = detail::read_ns_done>
    Operation<T> manage(Manage submit, detail::NsInputs inputs)
    {
        return {detail::make_call(node_, submit, std::move(inputs)),
                detail::answer<T, debros_ns, Read>};
    }

    // The last callbacks and log lines still use both members.
    void destroy() noexcept
    {
        if (node_ != nullptr) {
            debros_node_destroy(node_);
        }
    }
    std::unique_ptr<Log> log_;
    debros_node *node_ = nullptr;
};

// Creates a cluster of one node in config.data_dir. Throws Error.
inline void init(const Config &config)
{
    debros_detail detail{};
    detail::ConfigView view(config, nullptr);
    if (int err = debros_init(view.get(), &detail)) {
        throw Error(err, detail);
    }
}

// The same for the backups of a lost cluster: see debros_init_for_restore().
inline void init_for_restore(const Config &config)
{
    debros_detail detail{};
    detail::ConfigView view(config, nullptr);
    if (int err = debros_init_for_restore(view.get(), &detail)) {
        throw Error(err, detail);
    }
}

// Starts a new cluster, or with `group` a new group, from the data folder of one member:
// see debros_recover(). Throws Error.
inline debros_recovery recover(const Config &config, bool only_look,
                               bool may_lose_groups = false, std::uint64_t group = 0,
                               std::uint64_t replica = 0, bool may_lose_writes = false)
{
    debros_detail detail{};
    debros_recovery recovery{};
    recovery.only_look = only_look;
    recovery.may_lose_groups = may_lose_groups;
    recovery.group = group;
    recovery.replica = replica;
    recovery.may_lose_writes = may_lose_writes;
    detail::ConfigView view(config, nullptr);
    if (int err = debros_recover(view.get(), &recovery, &detail)) {
        throw Error(err, detail);
    }
    return recovery;
}

// Prepares a member for the recovered cluster: see debros_keep_groups(). Throws Error.
inline void keep_groups(const Config &config)
{
    debros_detail detail{};
    detail::ConfigView view(config, nullptr);
    if (int err = debros_keep_groups(view.get(), &detail)) {
        throw Error(err, detail);
    }
}

// Throws an error if `config` is invalid, like the constructor of Node, and does nothing
// else.
inline void check(const Config &config)
{
    debros_detail detail{};
    detail::ConfigView view(config, nullptr);
    if (int err = debros_config_check(view.get(), &detail)) {
        throw Error(err, detail);
    }
}

// Returns the peer id of a key: a file, a pipe or a text. Throws Error.
inline std::string identity(const std::string &path)
{
    char peer_id[64];
    debros_detail detail{};
    if (int err = debros_identity_read(detail::c_text(path), peer_id, &detail)) {
        throw Error(err, detail);
    }
    return peer_id;
}

} // namespace debros
