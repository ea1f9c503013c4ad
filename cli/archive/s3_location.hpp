// Where a bucket of S3 is, and its keys: from the URL and the environment.
#pragma once
#include <functional>
#include <string>
#include <string_view>

namespace cli::archive::s3
{

constexpr std::string_view scheme = "s3://";

struct Location {
    std::string bucket;
    std::string prefix; // "" or with '/' at its end
    std::string server; // "https://HOST"
    std::string path;   // of the bucket; "" if the host names it
    std::string region;
    std::string key_id;
    std::string secret;
    std::string session_token;
    std::string ca_file; // "": the certificates of the system

    std::string object_url(const std::string &name) const;
    // `token` is "" for the first page.
    std::string list_url(const std::string &below, const std::string &token) const;
};

using Environment = std::function<const char *(const char *name)>;

// `url` begins with the scheme. Throws UsageError.
Location locate(const std::string &url, const Environment &environment);

} // namespace cli::archive::s3
