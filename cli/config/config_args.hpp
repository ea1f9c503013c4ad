// --config, --set and the flags of `debros node` and `debros config show`.
#pragma once
#include "command.hpp"
#include "config/config.hpp"

#include <array>

namespace cli
{

struct ConfigArgs {
    std::string file; // "": DEBROS_CONFIG, or no file
    std::vector<std::string> assigned; // the arguments of --set
    // The flags that were given, in the order of Key; empty where none was.
    std::array<std::vector<std::string>, key_count> flags;
    // Flags that need no value, and whether they were given: --open=false is one too.
    std::array<bool, key_count> switches{}, has_switch{};
};

void add_folder_options(Command command, ConfigArgs &args); // --data-dir, --config
void add_node_options(Command command, ConfigArgs &args); // all of them

// Combines all sources without checking them. Throws Failure when the file cannot be
// read.
Configuration configuration_of(const ConfigArgs &args);

// The same, checked. Warnings go to stderr as `debros: COMMAND: warning: ...`.
Configuration checked_configuration(const ConfigArgs &args, const char *command);

// For commands other than `node`: --set, the environment and the file. With a file or
// --set everything is checked. Otherwise only the values that client() reads are checked,
// because other variables are meant for nodes. There are no warnings.
Configuration client_configuration(const std::string &file,
                                   const std::vector<std::string> &assigned);

// Throws UsageError for "".
void need_data_dir(const std::string &data_dir);

} // namespace cli
