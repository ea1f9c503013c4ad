// The decisions of `debros cluster doctor`, without I/O. docs/operate/recover.md has
// their table.
#pragma once
#include <debros/debros.hpp>

#include <optional>
#include <string>
#include <vector>

namespace cli::doctor
{

struct Finding {
    std::string code;
    std::optional<std::uint64_t> group;
    std::string member; // a peer id; of a lost group: who has its best replica
    std::string text;
};

// One line for the shell of one machine.
struct Step {
    std::string action;
    std::string member; // a peer id
    std::string command;
    std::string note{};
    std::string can_lose{}; // "": nothing
};

struct Diagnosis {
    bool is_down = false;      // a group takes no requests
    bool is_unsettled = false; // a survey in a moment may say something else
    std::vector<Finding> findings;
    std::vector<Step> first;   // these lose nothing
    std::vector<Step> if_lost; // in their place, if the silent members never return
};

Diagnosis diagnose(const debros::Survey &survey);

} // namespace cli::doctor
