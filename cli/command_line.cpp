// debros: the command-line program. It has one table of subcommands; each file cmd_*.cpp
// contains one group.
#include "command_line.hpp"

#include "commands/commands.hpp"
#include "errors.hpp"
#include "gateway/rqlite/job_protocol.hpp"
#include "help.hpp"
#include "load/http_job.hpp"
#include "nearest.hpp"
#include "output/output.hpp"
#include "output/terminal.hpp"
#include "process/process.hpp"
#include "process/signals.hpp"
#include "secrets.hpp"
#include "system.hpp"
#include "words.hpp"

#include <CLI/CLI.hpp>

#include <clocale>
#include <csignal>
#include <iostream>

#include <sqlite3.h>

namespace
{

struct CommandFile {
    void (*add)(cli::Command);
    std::string_view names; // of its commands, each between two spaces
};

const CommandFile command_files[] = {
    {cli::cmd_cluster::add_commands, " init invite join "},
    {cli::cmd_members::add_commands, " cluster "},
    {cli::cmd_group::add_commands, " group "},
    {cli::cmd_node::add_commands, " node "},
    {cli::cmd_dev::add_commands, " dev "},
    {cli::cmd_config::add_commands, " config "},
    {cli::cmd_sql::add_commands, " sql query tx "},
    {cli::cmd_load::add_commands, " load dump "},
    {cli::cmd_ns::add_commands, " ns "},
    {cli::cmd_net::add_commands,
     " health requests metrics status peers connect ping identify "},
    {cli::cmd_dht::add_commands, " dht disconnect "},
    {cli::cmd_kv::add_commands, " kv "},
    {cli::cmd_pubsub::add_commands, " pubsub "},
    {cli::cmd_seal::add_commands, " seal "},
    {cli::cmd_identity::add_commands, " identity "},
    {cli::cmd_backup::add_commands, " backup restore "},
    {cli::cmd_archive::add_commands, " archive "},
    {cli::cmd_schema::add_commands, " schema "},
    {cli::cmd_migrate::add_commands, " migrate "},
    {cli::cmd_completion::add_commands, ""}, // it describes all the others
    {cli::cmd_stream::add_commands, " stream "},
};

// Declaring all commands takes a third of the time of a short call. So if the first word
// names one, only its file is asked.
void add_commands(cli::Command app, const std::string &first_word)
{
    for (const auto &file : command_files) {
        if (first_word.find(' ') == first_word.npos &&
            file.names.find(' ' + first_word + ' ') != file.names.npos) {
            file.add(app);
            return;
        }
    }
    for (const auto &file : command_files) {
        file.add(app);
    }
}

const char *const environment_help =
    "Environment\n"
    "  DEBROS_NODE      the node, where --node is not given; without both, the one\n"
    "                   that runs in data/bootstrap or data/dev/node1\n"
    "  DEBROS_IDENTITY  the caller's key file or key text, for a multiaddr or a code\n"
    "  DEBROS_CONFIG    the node's YAML file, where --config is not given\n"
    "  DEBROS_NODE_DATA_DIR, DEBROS_LOGGING_LEVEL, ...: any key of that file;\n"
    "                   `debros config show` says where each value comes from\n"
    "  LOG_LEVEL        error, warn, info or debug\n"
    "\n"
    "Exit codes\n"
    "  0 done     3 refused                       6 conflict\n"
    "  1 failed   4 not found                     7 a limit\n"
    "  2 usage    5 unavailable, may work later   130 interrupted\n";

const char *const see_also = "`debros --help` has the environment and the exit codes.";

std::vector<std::string> known_commands(const CLI::App &command)
{
    std::vector<std::string> names;
    for (const auto *sub : cli::commands_of(command)) {
        names.push_back(sub->get_name());
    }
    return names;
}

// The flags of the command and of its subcommands.
std::vector<std::string> known_flags(const CLI::App &command)
{
    std::vector<std::string> names;
    for (const auto *option : command.get_options()) {
        for (const auto &name : option->get_lnames()) {
            names.push_back("--" + name);
        }
    }
    for (const auto *sub : cli::commands_of(command)) {
        auto more = known_flags(*sub);
        names.insert(names.end(), more.begin(), more.end());
    }
    return names;
}

// What the parser reports as missing or too much. Its own message is used where it is
// clear.
std::string parser_text(const CLI::App &app, const cli::Line &line,
                        const CLI::ParseError &error)
{
    for (const auto &extra : app.remaining(true)) {
        if (extra != "--") {
            return "unknown argument " + cli::as_typed(extra);
        }
    }
    std::string known;
    for (const auto &name : known_commands(*line.command)) {
        known += (known.empty() ? "" : ", ") + name;
    }
    if (cli::needs_command(*line.command)) {
        return "a command is missing: " + known;
    }
    std::string text = error.what();
    const std::string needs = ": 1 required ", missing = " missing";
    size_t at = text.find(needs);
    if (at != text.npos && text.size() > at + needs.size() + missing.size()) {
        size_t type = at + needs.size();
        return text.substr(0, at) + " needs a value: " +
               text.substr(type, text.size() - missing.size() - type);
    }
    return text;
}

// "debros help query" means "debros query --help".
std::vector<std::string> words_of(int argc, char **argv)
{
    std::vector<std::string> words(argv + (argc > 0), argv + argc);
    bool help = !words.empty() && words[0] == "help";
    bool version = words.size() == 1 && words[0] == "version";
    if (help || version) {
        words.erase(words.begin());
        words.push_back(help ? "--help" : "--version");
    }
    return words;
}

std::string meant(const std::string &word, const std::vector<std::string> &known)
{
    std::string near = cli::nearest(word, known);
    return near.empty() ? "" : ": did you mean " + near + "?";
}

// For example "unknown command qurey: did you mean query?"; "": all commands are known.
std::string unknown_text(const cli::Line &line)
{
    if (!line.unknown_flag.empty()) {
        std::string near = meant(line.unknown_flag, known_flags(*line.command));
        return "unknown flag " + line.unknown_flag +
               (near.empty() ? " (put text that begins with '-' after --)" : near);
    }
    return line.unknown_command.empty()
               ? ""
               : "unknown command " + line.unknown_command +
                     meant(line.unknown_command, known_commands(*line.command));
}

int complain(const std::string &command, const std::string &text, int code)
{
    cli::tell_done_so_far();
    std::cerr << "debros: " << (command.empty() ? "" : command + ": ") << text << "\n";
    if (code == cli::exit_usage) {
        std::cerr << "See: debros " << (command.empty() ? "" : command + " ")
                  << "--help\n";
    }
    return code;
}

int run(const cli::Run &run, const std::string &name)
{
    try {
        return run();
    } catch (const cli::Failure &failure) {
        return complain(name, failure.what(), failure.code());
    } catch (const debros::Error &error) {
        return complain(name, cli::describe(error), cli::exit_code(error.err()));
    } catch (const std::exception &error) {
        return complain(name, error.what(), cli::exit_failed);
    }
}

} // namespace

int cli::run_command_line(int argc, char **argv)
{
    // All printed text is UTF-8; tables need the width of its characters.
    if (!std::setlocale(LC_CTYPE, "C.UTF-8") &&
        !std::setlocale(LC_CTYPE, "en_US.UTF-8")) {
        std::setlocale(LC_CTYPE, "");
    }
    cli::protect_terminal();
    std::signal(SIGPIPE, SIG_IGN); // a closed stdout is reported by write()
    // So is `ulimit -f`. Unlike SIG_IGN, a handler does not pass to other programs.
    std::signal(SIGXFSZ, [](int) {});
    cli::hide_secrets_on_stderr();
    cli::exit_on_interrupt();
    cli::raise_file_limit();
    cli::follow_parent();
    // Without statistics, SQLite takes no global mutex for each allocation.
    sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0);

    if (argc > 1 && std::string_view(argv[1]) == gateway::rqlite::job::command) {
        return run([&] { return cli::run_http_job({argv + 2, argv + argc}); }, argv[1]);
    }

    cli::Run chosen;
    CLI::App app("A node of a replicated SQL database, and its tools.", "debros");
    app.set_version_flag("--version", std::string("debros ") + debros_version(),
                         "print the version");
    app.set_help_flag("-h,--help", "print this text");
    app.require_subcommand(1);
    app.footer(see_also); // commands inherit it
    add_commands(cli::Command(app, chosen), argc > 1 ? argv[1] : "");
    app.footer(environment_help);
    cli::Line line = cli::read_words(app, words_of(argc, argv));
    std::string wrong = unknown_text(line);
    try {
        if (wrong.empty()) {
            app.parse(std::vector<std::string>(line.words.rbegin(), line.words.rend()));
        }
    } catch (const CLI::CallForHelp &) {
        std::cout << cli::help_text(cli::described(*line.command),
                                    line.name.empty() ? "debros" : "debros " + line.name);
        return cli::exit_done;
    } catch (const CLI::Success &success) { // --version
        return app.exit(success);
    } catch (const CLI::ParseError &error) {
        wrong = parser_text(app, line, error);
    }
    if (wrong.rfind("unknown ", 0) == 0 && cli::has_split_secret(words_of(argc, argv))) {
        wrong = "a token, code or key has several words: put all of it in quotes";
    }
    return wrong.empty() ? run(chosen, line.name)
                         : complain(line.name, wrong, cli::exit_usage);
}
