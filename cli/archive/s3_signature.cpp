#include "archive/s3_signature.hpp"

#include "byte_text.hpp"

extern "C" {
#include "crypto/digest.h" // S3 wants MD5 and SHA-256
}

#include <algorithm>

namespace cli::archive::s3
{

static std::string digest_of(std::string_view bytes,
                             enum dbr_digest kind = DBR_DIGEST_SHA256)
{
    std::uint8_t out[DBR_DIGEST_MAX_SIZE];
    size_t size = dbr_digest(
        out, kind, {reinterpret_cast<const std::uint8_t *>(bytes.data()), bytes.size()});
    return {reinterpret_cast<const char *>(out), size};
}

// RFC 2104. That of crypto/hash.h takes only keys of 32 bytes.
static std::string hmac_of(const std::string &key, std::string text)
{
    constexpr size_t block_bytes = 64;
    for (int pad : {0x36, 0x5c}) {
        std::string block = key.size() > block_bytes ? digest_of(key) : key;
        block.resize(block_bytes);
        for (char &c : block) {
            c = static_cast<char>(c ^ pad);
        }
        text = digest_of(block.append(text));
    }
    return text;
}

static std::string stamp_of(std::time_t time)
{
    std::tm parts{};
    ::gmtime_r(&time, &parts);
    char text[32];
    return {text, std::strftime(text, sizeof(text), "%Y%m%dT%H%M%SZ", &parts)};
}

Headers signed_headers(const Request &request, const Location &at, std::time_t now)
{
    const std::string &url = request.url;
    size_t host = url.find("//") + 2;
    size_t path = url.find('/', host);
    size_t query = std::min(url.find('?'), url.size());
    std::string stamp = stamp_of(now);
    std::string content = cli::hex(digest_of(request.body.value_or("")));
    Headers headers{{"host", url.substr(host, path - host)},
                    {"x-amz-content-sha256", content},
                    {"x-amz-date", stamp}};
    if (!at.session_token.empty()) {
        headers["x-amz-security-token"] = at.session_token;
    }
    if (request.body) {
        // Some servers check only this digest, and Object Lock demands it.
        headers["content-md5"] = cli::base64(digest_of(*request.body, DBR_DIGEST_MD5));
        headers["content-type"] = "application/octet-stream";
    }
    if (request.keeps_object) {
        headers["if-none-match"] = "*";
    }

    std::string canonical = request.method + ('\n' + url.substr(path, query - path)) +
                            '\n' + url.substr(std::min(query + 1, url.size())) + '\n';
    std::string names;
    for (const auto &[name, value] : headers) {
        canonical.append(name).append(":").append(value).append("\n");
        names.append(names.empty() ? "" : ";").append(name);
    }
    canonical += '\n' + names + '\n' + content;

    const std::string parts[] = {stamp.substr(0, 8), at.region, "s3", "aws4_request"};
    std::string scope;
    std::string key = "AWS4" + at.secret;
    for (const std::string &part : parts) {
        scope.append(scope.empty() ? "" : "/").append(part);
        key = hmac_of(key, part);
    }
    std::string text = "AWS4-HMAC-SHA256\n" + stamp + '\n' + scope + '\n' +
                       cli::hex(digest_of(canonical));
    headers["authorization"] = "AWS4-HMAC-SHA256 Credential=" + at.key_id + '/' + scope +
                               ", SignedHeaders=" + names +
                               ", Signature=" + cli::hex(hmac_of(key, text));
    return headers;
}

} // namespace cli::archive::s3
