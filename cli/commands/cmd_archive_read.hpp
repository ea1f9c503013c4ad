// What `debros archive` and `debros restore` need to read an archive.
#pragma once
#include "options.hpp"

namespace cli::cmd_archive_read
{

struct Args : Options {
    std::string url;
    std::string key;
    std::string of;
    std::string at;
    bool has_at = false;
    bool all = false;
    std::string file;
    std::string partitions;
    bool replace = false;
};

void add_commands(Command parent);
void add_restore_options(Command restore, Args &args);
// Whether any of these options is there.
bool restores_from_archive(const Args &args);
// `prepare` runs when the file for args.ns is ready, and gets its path.
int restore(const Args &args,
            const std::function<void(debros::Node &, const std::string &)> &prepare);

} // namespace cli::cmd_archive_read
