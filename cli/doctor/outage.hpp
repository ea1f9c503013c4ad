// The lists of members and groups while no leader of group 0 can make them.
#pragma once
#include "options.hpp"
#include "output/output.hpp"

#include <functional>

namespace cli::doctor
{

// Waits for a member that has just started. With `timeout` 0, that of the client counts.
debros::Result<debros::Survey> take_survey(debros::Node &client,
                                           std::chrono::milliseconds timeout = {});

Sheet last_known_members(const debros::Survey &survey);
Sheet last_known_groups(const debros::Survey &survey);

constexpr auto endless = std::chrono::milliseconds::max();

// Prints the sheet of `current`, which gets the members if a leader has told them at
// once. In an outage it prints that of `last_known`, and throws Failure: so no script
// takes an old list for a current one. It does not try `current` if the outage is as old
// as `patience`.
void print_list(debros::Node &client, const Options &options,
                std::chrono::milliseconds patience,
                const std::function<Sheet(std::vector<debros::Member>)> &current,
                Sheet (*last_known)(const debros::Survey &));

} // namespace cli::doctor
