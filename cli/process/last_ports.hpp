// A node listens on the ports of its last run, because other nodes know no others.
#pragma once

#include <string>
#include <vector>

namespace cli
{

// `wanted`, in which port 0 is replaced by the port that the address had in `last`.
std::vector<std::string> with_last_ports(std::vector<std::string> wanted,
                                         std::vector<std::string> last);
// `addrs`, with port 0 in place of each UDP port that another program has. A node with
// TCP would start without such an address.
std::vector<std::string> without_taken_udp_ports(std::vector<std::string> addrs);

} // namespace cli
