#include "archive/s3_location.hpp"

#include "errors.hpp"

#include <algorithm>

namespace cli::archive::s3
{

static bool is_alphanumeric_or(char c, std::string_view others)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           others.find(c) != std::string_view::npos;
}

static bool is_word(std::string_view text, std::string_view others)
{
    return !text.empty() && std::all_of(text.begin(), text.end(), [&](char c) {
        return is_alphanumeric_or(c, others);
    });
}

// A URL is signed as it is. So it must have the canonical form of Signature Version 4:
// this encoding, and a sorted query.
static std::string uri_encode(std::string_view text, bool keeps_slash)
{
    constexpr const char *digits = "0123456789ABCDEF";
    std::string out;
    for (char c : text) {
        auto byte = static_cast<unsigned char>(c);
        if (is_alphanumeric_or(c, keeps_slash ? "-._~/" : "-._~")) {
            out += c;
        } else {
            out += {'%', digits[byte >> 4], digits[byte & 15]};
        }
    }
    return out;
}

std::string Location::object_url(const std::string &name) const
{
    return server + path + '/' + uri_encode(prefix + name, true);
}

std::string Location::list_url(const std::string &below, const std::string &token) const
{
    std::string start = uri_encode(prefix + below, false);
    return server + (path.empty() ? "/" : path) + '?' +
           (token.empty() ? "" : "continuation-token=" + uri_encode(token, false) + '&') +
           "list-type=2" + (start.empty() ? "" : "&prefix=" + start);
}

static bool has_control(std::string_view text)
{
    return std::any_of(text.begin(), text.end(),
                       [](unsigned char c) { return c < ' ' || c == 127; });
}

// No message has the value: it can be a secret.
static std::string variable(const Environment &environment, const std::string &name)
{
    const char *value = environment(name.c_str());
    if (value && has_control(value)) {
        throw UsageError(name +
                         " has a line end or another control character: remove it");
    }
    return value ? value : "";
}

static void take_url(Location &at, const std::string &url)
{
    std::string rest = url.substr(scheme.size());
    rest += rest.empty() || rest.back() != '/' ? "/" : "";
    at.bucket = rest.substr(0, rest.find('/'));
    at.prefix = rest.substr(at.bucket.size() + 1);
    if (!is_word(at.bucket, "-._") || !is_alphanumeric_or(at.bucket[0], "")) {
        throw UsageError(
            "the URL names no bucket: write s3://BUCKET/PREFIX, and give the "
            "server and the keys by AWS_ENDPOINT_URL, AWS_ACCESS_KEY_ID and "
            "AWS_SECRET_ACCESS_KEY");
    }
    // Servers do not agree on what such paths mean. Other tools take options after '?'.
    for (const char *part : {"//", "/./", "/../", "?"}) {
        if (rest.find(part) != std::string::npos) {
            throw UsageError(std::string("the prefix of the URL has '") + part +
                             "': write s3://BUCKET/PREFIX without it");
        }
    }
    if (has_control(rest)) {
        throw UsageError(
            "the URL has a line end or another control character: remove it");
    }
}

static void take_endpoint(Location &at, std::string endpoint)
{
    endpoint.erase(endpoint.find_last_not_of('/') + 1);
    if ((endpoint.rfind("https://", 0) != 0 && endpoint.rfind("http://", 0) != 0) ||
        !is_word(endpoint, "-._~:/[]")) {
        throw UsageError("AWS_ENDPOINT_URL is not the URL of a server: write "
                         "https://HOST or http://HOST:PORT, without keys");
    }
    // The host is signed, and proxies drop a default port from it.
    std::string port = endpoint.rfind("https", 0) == 0 ? ":443/" : ":80/";
    if (size_t found = (endpoint + '/').find(port); found != std::string::npos) {
        endpoint.erase(found, port.size() - 1);
    }
    at.server = endpoint;
    at.path = '/' + at.bucket;
    at.region = at.region.empty() ? "us-east-1" : at.region;
}

static void take_amazon(Location &at)
{
    // With a default, whoever forgets the endpoint would talk to Amazon.
    if (at.region.empty()) {
        throw UsageError("the server of the bucket " + at.bucket +
                         " is not known: set AWS_REGION for Amazon, or AWS_ENDPOINT_URL");
    }
    // Amazon's certificate covers only one label before "s3".
    bool is_label = at.bucket.find_first_not_of(
                        "abcdefghijklmnopqrstuvwxyz0123456789-") == std::string::npos;
    at.server = "https://" + (is_label ? at.bucket + '.' : "") + "s3." + at.region +
                ".amazonaws.com" + (at.region.rfind("cn-", 0) == 0 ? ".cn" : "");
    at.path = is_label ? "" : '/' + at.bucket;
}

Location locate(const std::string &url, const Environment &environment)
{
    Location at;
    take_url(at, url);
    at.key_id = variable(environment, "AWS_ACCESS_KEY_ID");
    at.secret = variable(environment, "AWS_SECRET_ACCESS_KEY");
    at.session_token = variable(environment, "AWS_SESSION_TOKEN");
    at.ca_file = variable(environment, "AWS_CA_BUNDLE");
    at.region = variable(environment, "AWS_REGION");
    if (at.key_id.empty() || at.secret.empty()) {
        throw UsageError(url + " needs keys: set AWS_ACCESS_KEY_ID and "
                               "AWS_SECRET_ACCESS_KEY");
    }
    if (!at.region.empty() && !is_word(at.region, "-_")) {
        throw UsageError("AWS_REGION is '" + at.region +
                         "': give the name of a region, such as eu-west-1");
    }
    std::string endpoint = variable(environment, "AWS_ENDPOINT_URL");
    if (endpoint.empty()) {
        take_amazon(at);
    } else {
        take_endpoint(at, endpoint);
    }
    return at;
}

} // namespace cli::archive::s3
