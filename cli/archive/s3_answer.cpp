#include "archive/s3_answer.hpp"

#include "errors.hpp"

#include <algorithm>
#include <charconv>

#include <pugixml.hpp>

namespace cli::archive::s3
{

constexpr std::ptrdiff_t max_xml_items = 500'000; // bounds the memory of the tree
constexpr size_t max_shown = 200;

// Returns the root, or an empty node. pugixml expands no entities of the document.
static pugi::xml_node parse_xml(pugi::xml_document &document, std::string_view xml)
{
    auto is_item = [](char c) { return c == '<' || c == '='; };
    bool is_whole =
        std::count_if(xml.begin(), xml.end(), is_item) <= max_xml_items &&
        document.load_buffer(xml.data(), xml.size(),
                             pugi::parse_default | pugi::parse_ws_pcdata_single,
                             pugi::encoding_utf8);
    return is_whole ? document.document_element() : pugi::xml_node();
}

std::optional<ListPage> parse_list(std::string_view xml)
{
    pugi::xml_document document;
    pugi::xml_node root = parse_xml(document, xml);
    ListPage page;
    for (pugi::xml_node item : root.children("Contents")) {
        ListedObject object{item.child_value("Key")};
        std::string size = item.child_value("Size");
        auto read = std::from_chars(size.data(), size.data() + size.size(), object.size);
        if (object.key.empty() || read.ec != std::errc() || *read.ptr != '\0') {
            return std::nullopt;
        }
        page.objects.push_back(std::move(object));
    }
    std::string_view truncated = root.child_value("IsTruncated");
    if (truncated == "true") {
        page.next_token = root.child_value("NextContinuationToken");
    }
    if (std::string_view(root.name()) != "ListBucketResult" ||
        (truncated != "false" && page.next_token.empty())) {
        return std::nullopt;
    }
    return page;
}

bool is_late_error(std::string_view body)
{
    auto has = [&](std::string_view tag) {
        return body.find(tag) != std::string_view::npos;
    };
    return has("<Error>") || (has("<ListBucketResult") && !has("</ListBucketResult"));
}

// The words of a server go to terminals and logs.
static std::string printable(const std::string &text)
{
    std::string out = text.substr(0, max_shown);
    std::replace_if(
        out.begin(), out.end(), [](char c) { return c < ' ' || c > '~'; }, ' ');
    return out;
}

static bool is_among(const std::string &code, std::initializer_list<const char *> codes)
{
    return std::find(codes.begin(), codes.end(), code) != codes.end();
}

// See "Retry behavior" of Amazon's SDKs, and "Error responses" of S3. A wrong digest
// means damage on the way, and 307 that DNS does not know a new bucket yet.
static bool is_transient(long status, const std::string &code)
{
    return (status >= 500 && status != 501 && status != 505) || status == 408 ||
           status == 429 || status / 100 == 2 ||
           is_among(code, {"RequestTimeout", "SlowDown", "Throttling", "InternalError",
                           "OperationAborted", "IncompleteBody", "BadDigest",
                           "XAmzContentSHA256Mismatch", "TemporaryRedirect",
                           "ConditionalRequestConflict"});
}

static std::pair<int, std::string> advise(const Answer &answer, const std::string &code,
                                          const std::string &region, const Location &at)
{
    if (code == "RequestTimeTooSkewed") {
        return {exit_refused, "set the clock of this machine; that of the server says '" +
                                  printable(answer.date) + "'"};
    }
    if (code == "InvalidAccessKeyId") {
        return {exit_refused, "the server does not know this AWS_ACCESS_KEY_ID"};
    }
    if (code == "SignatureDoesNotMatch") {
        return {exit_refused, "check AWS_SECRET_ACCESS_KEY"};
    }
    if (is_among(code, {"ExpiredToken", "InvalidToken", "TokenRefreshRequired"})) {
        return {exit_refused, "renew AWS_SESSION_TOKEN and its keys"};
    }
    if (code == "NoSuchBucket") {
        return {exit_not_found,
                "create the bucket " + at.bucket + ", or correct the URL"};
    }
    if (code == "InvalidObjectState") {
        return {exit_failed, "bring the object back from cold storage"};
    }
    if (is_transient(answer.status, code)) {
        return {exit_unavailable, "try again later"};
    }
    if (answer.status <= 400 && !region.empty() && region != at.region) {
        return {exit_refused,
                "the bucket is not in " + at.region + ": set AWS_REGION=" + region};
    }
    if (is_among(code, {"AuthorizationHeaderMalformed", "PermanentRedirect",
                        "IllegalLocationConstraintException", "InvalidRegion"})) {
        return {exit_refused, "check AWS_REGION, which is " + at.region};
    }
    if (answer.status == 401 || answer.status == 403) {
        return {exit_refused, "check AWS_ACCESS_KEY_ID, and its rights on the bucket"};
    }
    return {exit_failed, "check the URL and AWS_ENDPOINT_URL"};
}

Refusal explain(const Answer &answer, const Location &at)
{
    pugi::xml_document document;
    pugi::xml_node root = parse_xml(document, answer.body);
    std::string code = printable(root.child_value("Code"));
    std::string message = printable(root.child_value("Message"));
    std::string region =
        printable(answer.region.empty() ? root.child_value("Region") : answer.region);
    auto [exit, advice] = advise(answer, code, region, at);
    return {code, exit,
            at.server + " answers " + std::to_string(answer.status) +
                (answer.status / 100 == 2 ? " and then fails" : "") +
                (code.empty() ? "" : ' ' + code) +
                (message.empty() ? "" : " (" + message + ')') + ": " + advice};
}

} // namespace cli::archive::s3
