// The declared commands, for --help, completion and the man page.
#pragma once
#include <sstream>
#include <string>
#include <vector>

namespace cli
{

struct DescribedOption {
    std::string name; // "-o,--output"; for an operand "FILE"
    std::string type; // of a flag's value; "": the flag has no value
    std::string about;
    bool is_required = false;
    bool is_many = false; // may be given several times

    // "-o" and "--output".
    std::vector<std::string> names() const
    {
        std::vector<std::string> all;
        std::istringstream parts(name);
        for (std::string one; std::getline(parts, one, ',');) {
            all.push_back(one);
        }
        return all;
    }

    // "-o, --output".
    std::string label() const
    {
        std::string text;
        for (const auto &one : names()) {
            text += (text.empty() ? "" : ", ") + one;
        }
        return text;
    }
};

struct Described {
    std::string name;
    std::string about;
    std::string footer;
    std::vector<DescribedOption> flags, operands;
    std::vector<Described> commands;
    bool needs_command = true; // one of `commands`, if there are any
    std::string alias{};

    bool runs() const
    {
        return commands.empty() || !needs_command;
    }

    // " SQL [PARAM...]".
    std::string operands_text() const
    {
        std::string all;
        for (const auto &operand : operands) {
            std::string text = operand.name + (operand.is_many ? "..." : "");
            all += " " + (operand.is_required ? text : "[" + text + "]");
        }
        return all;
    }
};

} // namespace cli
