#include "help.hpp"

#include <algorithm>
#include <iterator>
#include <sstream>
#include <utility>

namespace cli
{
namespace
{

constexpr size_t help_columns = 80;
constexpr size_t longest_label = 22; // a longer one gets a line of its own

// A help text has each heading whose first name it has.
struct Heading {
    const char *command; // "": any
    const char *title;
    const char *names; // commands or flags, in the order in which they are shown
};

const Heading headings[] = {
    {"debros", "Run nodes", "dev init node invite join config"},
    {"debros", "SQL", "query sql tx schema migrate"},
    {"debros", "Keys and messages", "kv pubsub stream"},
    {"debros", "Files and backups", "load dump backup restore archive"},
    {"debros", "Access", "ns identity seal"},
    {"debros", "Operate a cluster", "status health metrics requests cluster group"},
    {"debros", "Network", "peers connect disconnect ping identify dht"},
    {"debros", "Your shell", "completion"},
    {"ns", "Namespaces", "create list show set copy move drop undrop"},
    {"ns", "Roles", "grant revoke grants token code codes"},
    {"kv", "Read", "get exists list watch"},
    {"kv", "Write", "put create cas add touch delete take clear"},
    {"kv", "Locks and transactions", "lock commit"},
    {"kv", "Files", "import export"},
    {"stream", "Streams", "create list show capture trim drop"},
    {"stream", "Messages", "append read"},
    {"stream", "Consumers", "consumer take ack retry"},
    {"cluster", "Members", "members can-stop transfer remove"},
    {"cluster", "Check and repair", "doctor verify recover add-admin"},
    {"", "Network",
     "--listen --advertise --http --bootstrap --mdns --open --kad-protocol"},
    {"", "Log", "--log-level --log-format --log-file"},
    {"", "CSV", "--delimiter --decimal --skip --no-header"},
    {"", "Consistency", "--level --freshness --min-index"},
    {"", "Connection", "--node --identity --timeout --config --set"},
};

struct HelpRow {
    std::string name; // as in `headings`
    std::string label;
    std::string about;
};

struct HelpSection {
    std::string title;
    std::vector<HelpRow> rows;
};

std::vector<std::string> split_at_spaces(const std::string &text)
{
    std::istringstream words(text);
    return {std::istream_iterator<std::string>(words), {}};
}

// Continues `line` with `text`, which begins at the column `indent` in each line.
std::string wrapped(std::string line, size_t indent, const std::string &text)
{
    std::string out;
    bool has_text = false;
    for (const std::string &word : split_at_spaces(text)) {
        bool is_full = has_text ? line.size() + 1 + word.size() > help_columns
                                : !line.empty() && line.size() + 2 > indent;
        if (is_full) {
            out += std::exchange(line, "") + "\n";
        }
        line.resize(has_text && !is_full ? line.size() + 1 : indent, ' ');
        line += word;
        has_text = true;
    }
    return out + line + "\n";
}

// Moves the rows that belong under `heading` out of `rows`.
HelpSection take_section(std::vector<HelpRow> &rows, const Heading &heading)
{
    HelpSection section{heading.title, {}};
    for (const std::string &name : split_at_spaces(heading.names)) {
        auto row = std::find_if(rows.begin(), rows.end(),
                                [&](const HelpRow &one) { return one.name == name; });
        if (row != rows.end()) {
            section.rows.push_back(*row);
            rows.erase(row);
        } else if (section.rows.empty()) {
            break;
        }
    }
    return section;
}

// The rows that no heading names come first, and keep the title of `all`.
void add_sections(std::vector<HelpSection> &sections, const Described &command,
                  HelpSection all)
{
    size_t first = sections.size();
    sections.push_back(std::move(all));
    for (const Heading &heading : headings) {
        if (*heading.command == '\0' || heading.command == command.name) {
            sections.push_back(take_section(sections[first].rows, heading));
        }
    }
}

std::vector<HelpSection> sections_of(const Described &command)
{
    HelpSection operands{"Arguments", {}};
    for (const DescribedOption &operand : command.operands) {
        if (!operand.about.empty()) {
            operands.rows.push_back({"", operand.name, operand.about});
        }
    }
    HelpSection commands{"Commands", {}};
    for (const Described &next : command.commands) {
        std::string label = next.name + (next.alias.empty() ? "" : ", " + next.alias);
        commands.rows.push_back({next.name, label, next.about});
    }
    HelpSection flags{"Options", {}};
    for (const DescribedOption &flag : command.flags) {
        std::string label = flag.label() + (flag.type.empty() ? "" : " " + flag.type);
        flags.rows.push_back({flag.names().back(), label, flag.about});
    }
    // What most commands have comes last.
    for (const char *name : {"--namespace", "--output", "--help"}) {
        std::stable_partition(flags.rows.begin(), flags.rows.end(),
                              [&](const HelpRow &row) { return row.name != name; });
    }
    std::vector<HelpSection> sections{operands};
    add_sections(sections, command, commands);
    add_sections(sections, command, flags);
    return sections;
}

std::string sections_text(const std::vector<HelpSection> &sections)
{
    size_t widest = 0;
    for (const HelpSection &section : sections) {
        for (const HelpRow &row : section.rows) {
            widest = std::max(widest, std::min(row.label.size(), longest_label));
        }
    }
    std::string out;
    for (const HelpSection &section : sections) {
        out += section.rows.empty() ? "" : "\n" + section.title + "\n";
        for (const HelpRow &row : section.rows) {
            out += wrapped("  " + row.label, widest + 4, row.about);
        }
    }
    return out;
}

} // namespace

std::string help_text(const Described &command, const std::string &path)
{
    std::string out = wrapped("", 0, command.about) + "\nUsage: " + path;
    if (!command.commands.empty()) {
        out += command.runs() ? " [COMMAND]" : " COMMAND";
    }
    out += " [OPTIONS]" + command.operands_text() + "\n";
    out += sections_text(sections_of(command)) + "\n";
    std::istringstream footer(command.footer);
    for (std::string line; std::getline(footer, line);) {
        out += line.size() > help_columns ? wrapped("", 0, line) : line + "\n";
    }
    return out;
}

} // namespace cli
