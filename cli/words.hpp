// Prepares the words of a command line for CLI11, so that it takes them as they were
// typed. By itself CLI11 reads "[a]" as a list and "--node=" as a flag without a value,
// and accepts no flags before the command.
#pragma once
#include <string>
#include <vector>

namespace CLI
{
class App;
}

namespace cli
{

struct Line {
    const CLI::App *command = nullptr; // the command that was named
    std::string name; // its full name: "dht put"; "": none
    std::vector<std::string> words; // for CLI11: the command, its flags and its operands
    std::string unknown_flag; // the first one; "": none
    std::string unknown_command; // the first one; "": none
};

Line read_words(const CLI::App &app, const std::vector<std::string> &typed);

std::vector<const CLI::App *> commands_of(const CLI::App &app);
// `kv` does. `invite` has commands too, but also runs without one.
bool needs_command(const CLI::App &app);

// Returns a word of a Line as it was typed.
std::string as_typed(const std::string &word);

} // namespace cli
