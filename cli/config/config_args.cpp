#include "config/config_args.hpp"

#include "errors.hpp"
#include "files.hpp"
#include "options.hpp"

#include <iostream>

namespace cli
{
namespace
{

void add_flag(Command command, ConfigArgs &args, Key key)
{
    const Setting &row = setting(key);
    auto k = static_cast<std::size_t>(key);
    if (row.kind == Kind::flag) {
        command.flag(row.flag, args.switches[k], row.flag_help).given(args.has_switch[k]);
    } else {
        command.option(row.flag, args.flags[k], row.flag_help).type(row.flag_value);
    }
}

} // namespace

void add_folder_options(Command command, ConfigArgs &args)
{
    add_flag(command, args, Key::data_dir);
    add_config_option(command, args.file);
}

void add_node_options(Command command, ConfigArgs &args)
{
    add_folder_options(command, args);
    for (std::size_t k = 0; k < key_count; k++) {
        auto key = static_cast<Key>(k);
        if (setting(key).flag && key != Key::data_dir) {
            add_flag(command, args, key);
        }
    }
    add_set_option(command, args.assigned, "node.max_connections=50");
}

Configuration configuration_of(const ConfigArgs &args)
{
    Configuration config;
    std::string file = args.file.empty() ? environment("DEBROS_CONFIG") : args.file;
    if (!file.empty()) {
        config.add_file(read_some(file, config_max_bytes + 1), file);
    }
    config.add_environment([](const char *name) { return environment(name); },
                           environment_names());
    for (const auto &text : args.assigned) {
        config.assign(text);
    }
    for (std::size_t k = 0; k < args.flags.size(); k++) {
        const auto &given = args.flags[k];
        if (!given.empty() && is_list(settings()[k])) {
            config.set(static_cast<Key>(k), given, settings()[k].flag);
        } else if (!given.empty()) {
            config.set(static_cast<Key>(k), given.back(), settings()[k].flag);
        } else if (args.has_switch[k]) {
            config.set(static_cast<Key>(k), args.switches[k] ? "true" : "false",
                       settings()[k].flag);
        }
    }
    return config;
}

Configuration checked_configuration(const ConfigArgs &args, const char *command)
{
    Configuration config = configuration_of(args);
    for (const auto &warning : config.warnings()) {
        std::cerr << "debros: " << command << ": warning: " << to_text(warning) << "\n";
    }
    config.check();
    return config;
}

Configuration client_configuration(const std::string &file,
                                   const std::vector<std::string> &assigned)
{
    ConfigArgs args;
    args.file = file;
    args.assigned = assigned;
    Configuration config = configuration_of(args);
    if (!file.empty() || !assigned.empty() || !environment("DEBROS_CONFIG").empty()) {
        config.check();
    }
    config.check_client();
    return config;
}

void need_data_dir(const std::string &data_dir)
{
    if (data_dir.empty()) {
        throw UsageError("the folder is missing: use --data-dir DIR, the variable " +
                         variable_of(setting(Key::data_dir)) +
                         ", or node.data_dir in the configuration file (--config)");
    }
}

} // namespace cli
