// Finds out which node a command connects to, and with which key.
#pragma once
#include "options.hpp"

#include <string>

namespace cli
{

struct Target {
    std::string address;  // multiaddr with /p2p/ID
    std::string identity; // file or text; "": a key that exists only in memory
    std::string dir; // data folder of the node; "": the target is a multiaddr
    std::string code{}; // an access code, in place of the address
    bool may_fall_back = false; // to other members, while the node of `dir` is down
    std::string loopback = {};  // a second address, which its machine never loses
};

// Uses --node, DEBROS_NODE or the configured node.data_dir. Without them, uses the node
// that runs in data/bootstrap or data/dev/node1, and says so on stderr. Throws UsageError
// when there is none, and Failure for a folder whose node has never run.
Target resolve_target(const Options &options);

// Uses --identity, then `own`, then DEBROS_IDENTITY; "" when there is none. Throws
// Failure for a file that cannot be read, because the library would create a new key
// there.
std::string resolve_key(const Options &options, const std::string &own = "");

// Throws Failure when neither init nor join was run for the folder.
void need_cluster(const std::string &dir);
// The opposite, for an explicit join. Throws debros::Error.
void need_no_cluster(const std::string &dir);

bool is_multiaddr(const std::string &text);

// For example "is it running? debros node --data-dir DIR"
std::string start_hint(const std::string &dir);

} // namespace cli
