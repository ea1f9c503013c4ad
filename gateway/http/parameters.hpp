// Strict checks of a query, for the routes whose clients we do not have to imitate.
#pragma once
#include "gateway/http/target.hpp"

#include <initializer_list>
#include <string>
#include <string_view>

namespace gateway
{

using Names = std::initializer_list<std::string_view>;

// "a, b, c"
std::string listed(Names names);

// Throws Refusal if the query has a parameter that is not in `known`, or one twice.
void allow_parameters(const Target &target, Names known);

// For the texts of debros.h, which end at a NUL. Throws Refusal if `text` has one.
void refuse_nul(std::string_view text, std::string_view what);

} // namespace gateway
