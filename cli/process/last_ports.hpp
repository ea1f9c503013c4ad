// Without --listen, a node listens at the addresses of its last run.
#pragma once

#include <string>
#include <vector>

namespace cli
{

// `addrs`, with port 0 in place of each UDP port that another program has. A node with
// TCP would start without such an address.
std::vector<std::string> without_taken_udp_ports(std::vector<std::string> addrs);

} // namespace cli
