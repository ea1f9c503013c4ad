// The commands of a diagnosis. None of them has --lose-data, so `cluster recover` still
// refuses if a member has returned meanwhile.
#pragma once
#include "doctor/diagnosis.hpp"

namespace cli::doctor
{

// They bring back the members that do not answer.
std::vector<Step> steps_to_return(const debros::Survey &survey);
// They let the cluster go on without these.
std::vector<Step> steps_to_go_on(const debros::Survey &survey);

} // namespace cli::doctor
