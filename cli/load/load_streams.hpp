// The streams of a file travel as its other tables do. All streams of a namespace share
// some tables, so those of a file cannot be added to others.
#pragma once
#include "sqlite.hpp"

#include <vector>

namespace cli
{

bool has_streams(Database &source);
bool has_streams(const debros::Sql &target);
// A captured table has no key, so the readers of its stream depend on its rowids.
bool captures_rowids(Database &source);
// Throws unless all members with a replica know streams.
void require_streams(const debros::Streams &target);
// Adds the statements that drop all of them, with their consumers.
void drop_streams(std::vector<debros::Statement> &out, const debros::Sql &target);

} // namespace cli
