// Declares a command: its options, its function and its --help text. Only command.cpp,
// words.cpp and command_line.cpp include CLI11, because each inclusion takes the
// compiler eight seconds.
#pragma once
#include "described.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace CLI
{
class App;
class Option;
} // namespace CLI

namespace cli
{

// Runs the command that the user has given; returns the exit code.
using Run = std::function<int()>;

class Option
{
  public:
    explicit Option(CLI::Option &option) : option_(&option)
    {
    }
    Option &required();
    // The name of the value in --help, such as "FILE".
    Option &type(const char *name);
    Option &range(int first, int last);
    // Sets `flag` if the user gives the option, even with an empty value.
    Option &given(bool &flag);
    // Both are for a script whose variable is not set.
    Option &not_empty();
    Option &warn_if_empty();

  private:
    CLI::Option *option_;
};

class Command
{
  public:
    // The command that the user gives sets `chosen`.
    Command(CLI::App &app, Run &chosen) : app_(&app), chosen_(&chosen)
    {
    }

    // Adds a subcommand.
    Command command(const std::string &name, const std::string &about);
    // Adds a subcommand that needs a subcommand of its own.
    Command group(const std::string &name, const std::string &about);
    void alias(const std::string &name);
    // Adds text at the end of --help.
    void footer(const std::string &text);

    // `name` is "FILE" for an operand, or "--file" or "-f,--file" for a flag with a
    // value.
    Option option(const std::string &name, std::string &value,
                  const std::string &about = "");
    Option option(const std::string &name, int &value, const std::string &about);
    Option option(const std::string &name, unsigned &value, const std::string &about);
    Option option(const std::string &name, std::int64_t &value, const std::string &about);
    // Any number of operands, or a flag that may be given several times.
    Option option(const std::string &name, std::vector<std::string> &values,
                  const std::string &about);
    Option flag(const std::string &name, bool &value, const std::string &about);

    void run(Run function);
    template <class Function, class Args>
    void run(Function function, std::shared_ptr<Args> args)
    {
        run([function, args] { return function(*args); });
    }

    // Describes the command and all subcommands that were declared so far.
    Described describe() const;

  private:
    template <class Value>
    Option add(const std::string &name, Value &value, const std::string &about);

    CLI::App *app_;
    Run *chosen_;
};

Described described(const CLI::App &app);

} // namespace cli
