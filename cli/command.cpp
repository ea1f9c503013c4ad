#include "command.hpp"

#include "words.hpp"

#include <CLI/CLI.hpp>

#include <cerrno>
#include <cstdlib>
#include <iostream>
#include <type_traits>
#include <utility>

namespace cli
{
namespace
{

// An option that has only a name takes no value.
Option finish(CLI::Option &option)
{
    if (option.get_positional() && option.get_type_name() == "TEXT") {
        option.type_name("");
    }
    return Option(option);
}

// CLI11 would read 010 as 8, an empty variable as 0, and 2^64 as the largest number.
std::string as_decimal(std::string word)
{
    word = as_typed(word);
    if (word.empty()) {
        throw CLI::ValidationError("the number is empty");
    }
    size_t at = word[0] == '-' || word[0] == '+' ? 1 : 0;
    while (word[at] == '0' && word[at + 1] >= '0' && word[at + 1] <= '9') {
        word.erase(at, 1);
    }
    errno = 0;
    if (std::strtoll(word.c_str(), nullptr, 0) != 0 && errno == ERANGE) {
        throw CLI::ValidationError(word + " does not fit into 64 bits");
    }
    return word;
}

} // namespace

Option &Option::required()
{
    option_->required();
    return *this;
}

Option &Option::type(const char *name)
{
    option_->type_name(name);
    return *this;
}

Option &Option::given(bool &flag)
{
    option_->each([&flag](const std::string &) { flag = true; });
    return *this;
}

Option &Option::not_empty()
{
    option_->each([](const std::string &word) {
        if (word.empty()) {
            throw CLI::ValidationError(
                "the value is empty: give one, or omit the option");
        }
    });
    return *this;
}

Option &Option::warn_if_empty()
{
    option_->each([name = option_->get_name()](const std::string &word) {
        if (word.empty()) {
            std::cerr << "debros: warning: " << name
                      << " is empty: it counts as not given\n";
        }
    });
    return *this;
}

Option &Option::range(int first, int last)
{
    option_->check(CLI::Range(first, last).description(""))->type_name("N");
    option_->description(option_->get_description() + "; " + std::to_string(first) +
                         " to " + std::to_string(last));
    return *this;
}

Command Command::command(const std::string &name, const std::string &about)
{
    return Command(*app_->add_subcommand(name, about), *chosen_);
}

Command Command::group(const std::string &name, const std::string &about)
{
    Command group = command(name, about);
    group.app_->require_subcommand(1);
    return group;
}

void Command::alias(const std::string &name)
{
    app_->alias(name);
}

void Command::footer(const std::string &text)
{
    app_->footer(text);
}

template <class Value>
Option Command::add(const std::string &name, Value &value, const std::string &about)
{
    CLI::Option *option = app_->add_option(name, value, about);
    return finish(std::is_integral_v<Value> ? *option->transform(as_decimal)
                                            : *option->transform(as_typed));
}

Option Command::option(const std::string &name, std::string &value,
                       const std::string &about)
{
    return add(name, value, about);
}

Option Command::option(const std::string &name, int &value, const std::string &about)
{
    return add(name, value, about);
}

Option Command::option(const std::string &name, unsigned &value, const std::string &about)
{
    return add(name, value, about);
}

Option Command::option(const std::string &name, std::int64_t &value,
                       const std::string &about)
{
    return add(name, value, about);
}

// Takes each word exactly as it was typed; CLI11's conversion to a vector would read {}
// as "none", and CLI11 2.4 adds a word behind a {} that has lost its mark.
Option Command::option(const std::string &name, std::vector<std::string> &values,
                       const std::string &about)
{
    CLI::callback_t keep = [&values](const CLI::results_t &given) {
        values.clear();
        for (const std::string &word : given) {
            values.push_back(as_typed(word));
        }
        return true;
    };
    CLI::Option *option = app_->add_option(name, keep, about)->type_name("TEXT");
    if (option->get_positional()) {
        option->expected(1, -1)->allow_extra_args();
    } else {
        option->expected(1)->allow_extra_args(false)->take_all();
    }
    return finish(*option);
}

Option Command::flag(const std::string &name, bool &value, const std::string &about)
{
    return Option(*app_->add_flag(name, value, about));
}

static DescribedOption described(const CLI::Option &option)
{
    DescribedOption out;
    out.about = option.get_description();
    out.is_required = option.get_required();
    out.is_many = option.get_expected_max() > 1;
    if (option.get_positional()) {
        out.name = option.get_name(true);
        return out;
    }
    for (const auto &name : option.get_snames()) {
        out.name += "-" + name + ",";
    }
    for (const auto &name : option.get_lnames()) {
        out.name += "--" + name + ",";
    }
    out.name.pop_back();
    out.type = option.get_items_expected_max() > 0 ? option.get_type_name() : "";
    return out;
}

Described described(const CLI::App &app)
{
    Described out{app.get_name(), app.get_description(), app.get_footer(), {}, {}, {}};
    out.needs_command = needs_command(app);
    out.alias = app.get_aliases().empty() ? "" : app.get_aliases().front();
    for (const auto *option : app.get_options()) {
        auto &place = option->get_positional() ? out.operands : out.flags;
        place.push_back(described(*option));
    }
    for (const auto *next : commands_of(app)) {
        out.commands.push_back(described(*next));
    }
    return out;
}

Described Command::describe() const
{
    return described(*app_);
}

void Command::run(Run function)
{
    app_->callback([app = app_, chosen = chosen_, function = std::move(function)] {
        if (app->get_subcommands().empty()) { // those that the user has given
            *chosen = function;
        }
    });
}

} // namespace cli
