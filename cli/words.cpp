#include "words.hpp"

#include <CLI/CLI.hpp>

#include <algorithm>
#include <string_view>

namespace cli
{
namespace
{

// Put before each value, so that CLI11 gives no word a special meaning.
const char mark = '=';

bool is_letter(char c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

// "--node" for "--node=DIR", "-o" for "-ojson". "": an ordinary text, which may also
// begin with '-', as numbers and SQL comments do.
std::string flag_of(const std::string &word)
{
    if (word.size() > 1 && word[0] == '-' && is_letter(word[1])) {
        return word.substr(0, 2);
    }
    if (word.size() < 3 || word.compare(0, 2, "--") != 0 || !is_letter(word[2])) {
        return "";
    }
    std::string name = word.substr(0, word.find('='));
    bool plain = std::all_of(name.begin(), name.end(), [](char c) {
        return is_letter(c) || (c >= '0' && c <= '9') || c == '-' || c == '_';
    });
    return plain ? name : "";
}

// Before the command is known, any command's flag is accepted: a flag has the same
// meaning in all commands.
const CLI::Option *find_option(const CLI::App &command, const std::string &flag)
{
    const CLI::Option *option = command.get_option_no_throw(flag);
    for (const auto *sub :
         command.get_subcommands([](const CLI::App *) { return true; })) {
        option = option ? option : find_option(*sub, flag);
    }
    return option;
}

const CLI::App *find_command(const CLI::App &command, const std::string &name)
{
    auto found = command.get_subcommands(
        [&name](const CLI::App *sub) { return sub->check_name(name); });
    return found.empty() ? nullptr : found.front();
}

bool takes_value(const CLI::Option &option)
{
    return option.get_items_expected_max() > 0;
}

class Reader
{
  public:
    explicit Reader(const CLI::App &app) : command_(&app)
    {
    }

    Line read(const std::vector<std::string> &typed)
    {
        bool only_operands = false;
        for (size_t i = 0; i < typed.size(); i++) {
            std::string flag = only_operands ? "" : flag_of(typed[i]);
            if (!flag.empty()) {
                read_flag(flag, typed, i);
            } else if (typed[i] == "--" && !only_operands) {
                only_operands = true;
            } else {
                read_text(typed[i]);
            }
        }
        return line();
    }

  private:
    void read_flag(const std::string &flag, const std::vector<std::string> &typed,
                   size_t &i)
    {
        const CLI::Option *option = find_option(*command_, flag);
        std::string rest = typed[i].substr(flag.size());
        bool is_long = flag.size() > 2;
        if (!option || (!takes_value(*option) && !rest.empty() && !is_long)) {
            unknown_ = unknown_.empty() ? flag : unknown_;
            return;
        }
        auto &place = command_->get_option_no_throw(flag) ? words_ : early_;
        place.push_back(takes_value(*option) ? flag : typed[i]);
        if (!takes_value(*option)) {
            return;
        }
        if (!rest.empty()) {
            place.push_back(mark + rest.substr(rest[0] == '=' ? 1 : 0));
        } else if (i + 1 < typed.size()) {
            place.push_back(mark + typed[++i]);
        } else {
            lacks_value_ = true;
        }
    }

    void read_text(const std::string &text)
    {
        const CLI::App *next =
            operands_.empty() ? find_command(*command_, text) : nullptr;
        if (!next) {
            operands_.push_back(mark + text);
            return;
        }
        // In `invite -t 2m list`, the flag belongs to `list`.
        size_t place = needs_command(*command_) ? words_.size() : behind_name_;
        words_.insert(words_.begin() + static_cast<std::ptrdiff_t>(place), text);
        behind_name_ = place + 1;
        command_ = next;
        name_ += (name_.empty() ? "" : " ") + text;
        if (!needs_command(*command_)) {
            words_.insert(words_.end(), early_.begin(), early_.end());
            early_.clear();
        }
    }

    Line line() const
    {
        Line line{command_, name_, words_, unknown_, ""};
        if (!operands_.empty() && !commands_of(*command_).empty()) {
            line.unknown_command = as_typed(operands_.front());
        }
        if (!operands_.empty() && !lacks_value_) { // CLI11 would take "--" as the value
            line.words.emplace_back("--");
            line.words.insert(line.words.end(), operands_.begin(), operands_.end());
        }
        return line;
    }

    const CLI::App *command_;
    std::string name_;
    std::vector<std::string> words_, operands_;
    std::vector<std::string> early_; // flags before the command
    size_t behind_name_ = 0;         // of the command, in words_
    std::string unknown_;
    bool lacks_value_ = false; // the last flag needs one
};

} // namespace

std::vector<const CLI::App *> commands_of(const CLI::App &app)
{
    return app.get_subcommands([](const CLI::App *) { return true; });
}

bool needs_command(const CLI::App &app)
{
    return app.get_require_subcommand_min() > 0;
}

Line read_words(const CLI::App &app, const std::vector<std::string> &typed)
{
    return Reader(app).read(typed);
}

std::string as_typed(const std::string &word)
{
    return !word.empty() && word[0] == mark ? word.substr(1) : word;
}

} // namespace cli
