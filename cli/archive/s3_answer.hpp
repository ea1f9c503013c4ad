// What the answers of an S3 server mean.
#pragma once
#include "archive/s3_location.hpp"

#include <cstdint>
#include <optional>
#include <vector>

namespace cli::archive::s3
{

struct Answer {
    long status = 0;
    std::string body;
    std::string date;   // the header Date
    std::string region; // the header x-amz-bucket-region
};

struct ListedObject {
    std::string key;
    std::uint64_t size = 0;
};

struct ListPage {
    std::vector<ListedObject> objects;
    std::string next_token; // "": it is the last page
};

// Empty: the text is not a whole result of ListObjectsV2.
std::optional<ListPage> parse_list(std::string_view xml);

struct Refusal {
    std::string code; // of S3, such as NoSuchKey
    int exit = 0;     // exit_unavailable: try again
    std::string text; // with what to do
};

// Amazon can fail after it has sent the status 200. The body is then an error, or a list
// without its end.
bool is_late_error(std::string_view body);

// For a late error, or an answer whose status is not 2xx.
Refusal explain(const Answer &answer, const Location &at);

} // namespace cli::archive::s3
