#include "manual.hpp"

#include <algorithm>
#include <cctype>
#include <map>
#include <sstream>

namespace cli
{
namespace
{

// Text for roff: no line is a request, and a minus sign can be copied.
std::string as_roff(const std::string &text)
{
    std::string out;
    bool at_start = true;
    for (char c : text) {
        out += at_start && (c == '.' || c == '\'') ? "\\&" : "";
        out += c == '\\' ? "\\e" : c == '-' ? "\\-" : std::string(1, c);
        at_start = c == '\n';
    }
    return out;
}

std::string flag_key(const DescribedOption &flag)
{
    return flag.name + " " + flag.about;
}

using Counts = std::map<std::string, size_t>;

// Counts how many commands have each flag.
size_t count(const Described &command, Counts &flags)
{
    size_t n = command.runs();
    for (const auto &flag : command.flags) {
        flags[flag_key(flag)] += command.runs();
    }
    for (const auto &next : command.commands) {
        n += count(next, flags);
    }
    return n;
}

class Page
{
  public:
    explicit Page(const Described &program) : program_(program)
    {
        n_commands_ = count(program, counts_);
    }

    std::string write(const std::string &version)
    {
        out_ = ".TH DEBROS 1 \"\" \"debros " + version + "\" \"User Commands\"\n";
        section("NAME");
        out_ += "debros \\- " + as_roff(program_.about) + "\n";
        section("SYNOPSIS");
        out_ += ".B debros\n.I COMMAND\n[\\fIFLAG\\fR]... [\\fIOPERAND\\fR]...\n";
        section("COMMANDS");
        for (const auto &command : program_.commands) {
            describe(command, "debros");
        }
        section("COMMON FLAGS");
        for (const auto &flag : common_) {
            option(flag);
        }
        headed_text(program_.footer);
        return out_;
    }

  private:
    void section(const std::string &title)
    {
        out_ += ".SH \"" + title + "\"\n";
    }

    bool is_common(const DescribedOption &flag) const
    {
        return counts_.at(flag_key(flag)) * 4 > n_commands_;
    }

    void describe(const Described &command, const std::string &before)
    {
        std::string name = before + " " + command.name;
        if (command.runs()) {
            entry(command, name + command.operands_text());
        }
        for (const auto &next : command.commands) {
            describe(next, name);
        }
    }

    void entry(const Described &command, const std::string &usage)
    {
        out_ += ".SS \"" + as_roff(usage) + "\"\n" + as_roff(command.about) + ".\n";
        for (const auto &operand : command.operands) {
            option(operand);
        }
        for (const auto &flag : command.flags) {
            if (!is_common(flag)) {
                option(flag);
            } else if (std::none_of(common_.begin(), common_.end(),
                                    [&](const DescribedOption &one) {
                                        return flag_key(one) == flag_key(flag);
                                    })) {
                common_.push_back(flag);
            }
        }
    }

    void option(const DescribedOption &option)
    {
        if (option.about.empty()) {
            return;
        }
        out_ += ".TP\n\\fB" + as_roff(option.label()) + "\\fR" +
                (option.type.empty() ? "" : " \\fI" + as_roff(option.type) + "\\fR") +
                "\n" + as_roff(option.about) + "\n";
    }

    // Lines without indentation are titles of the lines below.
    void headed_text(const std::string &text)
    {
        std::istringstream lines(text);
        bool is_open = false;
        for (std::string line; std::getline(lines, line);) {
            if (!line.empty() && line[0] != ' ') {
                out_ += is_open ? ".fi\n" : "";
                std::transform(line.begin(), line.end(), line.begin(),
                               [](unsigned char c) { return std::toupper(c); });
                section(line);
                out_ += ".nf\n";
                is_open = true;
            } else if (!line.empty()) {
                out_ += as_roff(line) + "\n";
            }
        }
        out_ += is_open ? ".fi\n" : "";
    }

    const Described &program_;
    Counts counts_;
    size_t n_commands_;
    std::vector<DescribedOption> common_; // flags that most commands have
    std::string out_;
};

} // namespace

std::string man_page(const Described &program, const std::string &version)
{
    return Page(program).write(version);
}

} // namespace cli
