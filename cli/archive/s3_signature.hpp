// Signature Version 4. That of libcurl 8.14, which Debian 13 has, is wrong for a '+' in
// a query, and Amazon's tokens for the next page of a list have one.
#pragma once
#include "archive/s3_location.hpp"

#include <ctime>
#include <map>
#include <optional>

namespace cli::archive::s3
{

struct Request {
    const char *method;
    std::string url; // in the canonical form, as Location makes it
    std::optional<std::string_view> body;
    bool reads_object = false; // so the answer can have any bytes
    bool keeps_object = false; // a PUT that replaces nothing
};

using Headers = std::map<std::string, std::string>; // by their names in lower case

Headers signed_headers(const Request &request, const Location &at, std::time_t now);

} // namespace cli::archive::s3
