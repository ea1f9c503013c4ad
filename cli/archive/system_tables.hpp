// What an archived _system says about namespaces, roles and settings.
#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace cli::archive
{

struct ArchivedGrant {
    std::string peer;
    std::string roles;
    std::string note;
    int64_t expires_s = 0; // Unix time; 0: never
};

struct Life {
    // The entry of group 0 that has created or undropped it. After a drop, see drops.hpp.
    uint64_t created = 0;
    int64_t dropped_s = 0; // Unix time; 0: it is not dropped
};
using Lives = std::map<std::string, Life>;

// A namespace, or a name such as "*" that has only grants and settings.
struct Scope : Life {
    bool has_data = false;
    bool is_dropped = false;
    uint32_t partitions = 0;
    std::map<std::string, uint64_t> settings; // those that a user sets
    std::vector<ArchivedGrant> grants;
};

struct SystemTables {
    std::map<std::string, Scope> scopes;
    std::map<std::string, uint64_t> groups; // by namespace or partition; none: group 0
    std::map<uint64_t, uint64_t> heirs;     // by lost group
    int64_t time_ms = 0;                    // The cluster had them at this time.
    std::string leader_zone;
    int64_t archived_until_ms = 0; // the last note of the archiver; 0: none
    int64_t archive_interval_ms = 0;
};

// The life that a name has, or had until a drop that can be undone.
struct Home {
    uint64_t created = 0;                   // 0: there is none
    std::map<std::string, uint64_t> groups; // as in SystemTables
};

// `path` has the pages of _system.
SystemTables read_system_tables(const std::string &path);
// Renews these names, from a file that is being replayed.
void read_lives(Lives &lives, const std::string &path);
Home read_home(const std::string &ns, const std::string &path);

} // namespace cli::archive
