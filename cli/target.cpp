#include "target.hpp"

#include "config/config_args.hpp"
#include "errors.hpp"
#include "files.hpp"
#include "shell_word.hpp"

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <iostream>

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

namespace cli
{
namespace
{

// Empty if there is none, or if it is the first one.
std::string loopback_in(const std::string &lines)
{
    size_t at = std::min(lines.find("/ip4/127."), lines.find("/ip6/::1/"));
    return at == 0 || at == lines.npos ? "" : lines.substr(at, lines.find('\n', at) - at);
}

// A killed node leaves its node.pid, and another process can get this id. So the lock of
// the folder decides. The process comes first, because a node cannot start while we try
// its lock.
bool is_running(const std::string &dir)
{
    pid_t pid = read_pid(dir + "/node.pid");
    if (pid <= 0 || (::kill(pid, 0) != 0 && errno != EPERM)) {
        return false;
    }
    int fd = ::open((dir + "/lock").c_str(), O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return errno == EACCES; // the node of another user
    }
    bool is_locked = ::flock(fd, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
    ::close(fd);
    return is_locked;
}

Target of_folder(const std::string &dir, const Options &options)
{
    // There is no folder with this name, so the user meant an address in another
    // notation.
    if (!exists(dir) && dir.find('/') == dir.npos && dir.find(':') != dir.npos) {
        throw UsageError("there is no node with the name " + dir +
                         ": write an address as /ip4/127.0.0.1/tcp/4001/p2p/PEER_ID; the "
                         "peer.info of the node contains it");
    }
    if (!exists(dir)) {
        throw Failure(exit_not_found,
                      "there is no node in " + dir +
                          ": the folder does not exist; select another one with --node");
    }
    if (!is_directory(dir)) {
        throw Failure(exit_not_found, dir + " is not the folder of a node");
    }
    std::string address = read_line(dir + "/peer.info");
    if (address.empty() && is_running(dir)) {
        throw Failure(exists(dir + "/cluster.json") ? exit_unavailable : exit_not_found,
                      "a node runs in " + dir + ", but peer.info is missing or empty: "
                      "wait for the end of its start, or name the address from its log "
                      "with --node");
    }
    if (address.empty()) {
        need_cluster(dir);
        throw Failure(exit_unavailable, "the node of " + dir + " has no address yet (" +
                                            dir + "/peer.info); " + start_hint(dir));
    }
    std::string own = dir + "/operator.key";
    Target target{address, resolve_key(options, exists(own) ? own : ""), dir};
    target.loopback = loopback_in(read_all(dir + "/peer.info"));
    return target;
}

// The library creates a missing key file. A key in memory would waste a use of the code.
Target of_code(const std::string &code, const Options &options)
{
    std::string key =
        options.identity.empty() ? environment("DEBROS_IDENTITY") : options.identity;
    if (key.empty()) {
        throw UsageError("an access code gives roles to a key: name a new or existing "
                         "key file with --identity or DEBROS_IDENTITY");
    }
    return {"", key, "", code};
}

// The folders of `make start-bootstrap` and of the README's `debros dev`.
std::string local_node()
{
    const std::string bootstrap = "data/bootstrap", dev = "data/dev/node1";
    bool has_bootstrap = is_running(bootstrap), has_dev = is_running(dev);
    if (has_bootstrap && has_dev) {
        throw UsageError("nodes run in " + bootstrap + " and in " + dev +
                         ": select one with --node or the variable DEBROS_NODE");
    }
    if (!has_bootstrap && !has_dev) {
        throw UsageError("the node is missing: use --node DIR, --node MULTIADDR, the "
                         "variable DEBROS_NODE, or --config FILE with node.data_dir. No "
                         "node runs in " + bootstrap + " or " + dev);
    }
    const std::string &dir = has_bootstrap ? bootstrap : dev;
    std::cerr << "using the node in " << dir << "\n";
    return dir;
}

} // namespace

std::string resolve_key(const Options &options, const std::string &own)
{
    std::string key = !options.identity.empty() ? options.identity
                      : !own.empty()            ? own
                                                : environment("DEBROS_IDENTITY");
    if (debros::is_key_text(key)) {
        return key;
    }
    if (!key.empty() && !exists(key)) {
        if (debros::hide_secrets(key) != key) {
            debros::identity(key); // the library says what is wrong with this secret
        }
        throw Failure(exit_not_found,
                      "the key file does not exist: " + key +
                          "; select an admin key, such as DIR/operator.key, with "
                          "--identity or DEBROS_IDENTITY");
    }
    if (!key.empty() && !is_pipe(key)) {
        read_some(key, 1);
    }
    return key;
}

void need_cluster(const std::string &dir)
{
    if (exists(dir + "/cluster.json")) {
        return;
    }
    throw Failure(exit_not_found,
                  dir + (exists(dir + "/db/_system.db")
                             ? " has data, but no cluster.json: put that file back, or "
                               "repeat an init or a join that was interrupted"
                             : " does not belong to a cluster: run debros init or debros "
                               "join INVITE"));
}

void need_no_cluster(const std::string &dir)
{
    if (exists(dir + "/cluster.json")) {
        throw debros::Error(
            DEBROS_EEXISTS,
            dir + " already belongs to a cluster" +
                (exists(dir + "/groups")
                     ? ", and has replicas of its groups: do not delete it. Start it "
                       "without an invite, or, after `debros cluster recover` on another "
                       "member, run `debros join --keep-groups`"
                     : ": start it without an invite, or join another cluster with a new "
                       "folder"));
    }
}

bool is_multiaddr(const std::string &text)
{
    for (const char *prefix : {"/ip4/", "/ip6/", "/dns/", "/dns4/", "/dns6/"}) {
        if (text.rfind(prefix, 0) == 0) {
            return !is_directory(text);
        }
    }
    return false;
}

std::string start_hint(const std::string &dir)
{
    return "is it running? debros node --data-dir " + shell_word(dir);
}

static void warn_if_another_folder(const std::string &node, const Options &options)
{
    std::error_code error;
    if (!std::filesystem::is_regular_file(options.config, error)) {
        return; // a pipe can be read only once
    }
    std::string folder =
        client_configuration(options.config, options.assigned).entry(Key::data_dir).text;
    if (!folder.empty() && !std::filesystem::equivalent(folder, node, error)) {
        std::cerr << "debros: warning: DEBROS_NODE selects the node, not the file "
                  << options.config << ". For its node, use --node "
                  << shell_word(folder) << "\n";
    }
}

Target resolve_target(const Options &options)
{
    std::string node = options.node.empty() ? environment("DEBROS_NODE") : options.node;
    if (node.empty()) {
        node = client_configuration(options.config, options.assigned)
                   .entry(Key::data_dir)
                   .text;
    } else if (options.node.empty() && !options.config.empty()) {
        warn_if_another_folder(node, options);
    }
    // A script whose variable is not set must not write to another cluster.
    if (node.empty() && (options.has_node || !options.config.empty() ||
                         std::getenv("DEBROS_NODE") != nullptr)) {
        throw UsageError("the node is missing: --node or DEBROS_NODE is empty, or the "
                         "file of --config has no node.data_dir");
    }
    if (node.empty()) {
        node = local_node();
    }
    if (debros::is_access_code(node) && ::access(node.c_str(), F_OK) != 0) {
        return of_code(node, options);
    }
    if (!is_multiaddr(node)) {
        return of_folder(node, options);
    }
    if (node.find("/p2p/") == node.npos) {
        throw UsageError("the address " + node +
                         " does not end in /p2p/PEER_ID: use the complete address from "
                         "the peer.info of the node");
    }
    return {node, resolve_key(options), ""};
}

} // namespace cli
