// Brings all namespaces of an archive into a new cluster, with their roles and settings.
// It makes only ordinary calls.
//
// Until all is done, the cluster has a journal: the keys of one more namespace. So the
// next run takes the same moment, and erases only what an earlier one has half filled.
// After a run has tried all namespaces, those that have failed can take another moment.
#pragma once
#include "archive/extract.hpp"

namespace cli::archive
{

constexpr const char *journal_namespace = "restore_is_not_finished";

struct RestoreAll {
    std::string at_text; // as the user has written it
    Moment at;
    std::function<void(const Extracted &)> restore; // of one file
    std::function<void(const std::string &)> warn;
};

// It goes on after a namespace that fails, and then throws Failure.
void restore_all(debros::Node &node, Timeline &timeline, const Pace &pace,
                 const RestoreAll &how);

} // namespace cli::archive
