#include "archive/s3_answer.hpp"

#include "errors.hpp"

#include <algorithm>
#include <charconv>
#include <exception>
#include <memory>

#include <expat.h>

namespace cli::archive::s3
{

constexpr size_t max_xml_path = 256;
constexpr size_t max_shown = 200;

// Reports each element at its end, with a path such as "/Error/Code".
class XmlReader
{
  public:
    using Element = std::function<void(const std::string &path, const std::string &text)>;

    // False: the text is not well-formed, is too deep, or could define entities.
    static bool read(std::string_view xml, const Element &element)
    {
        XmlReader reader(element);
        XML_Status status =
            XML_Parse(reader.parser_.get(), xml.data(), static_cast<int>(xml.size()), 1);
        if (reader.error_) {
            std::rethrow_exception(reader.error_);
        }
        return status == XML_STATUS_OK;
    }

  private:
    explicit XmlReader(const Element &element)
        : element_(element), parser_(XML_ParserCreate(nullptr), XML_ParserFree)
    {
        if (!parser_) {
            throw std::bad_alloc();
        }
        XML_SetUserData(parser_.get(), this);
        XML_SetElementHandler(parser_.get(), on_start, on_end);
        XML_SetCharacterDataHandler(parser_.get(), on_text);
        XML_SetStartDoctypeDeclHandler(parser_.get(), on_doctype);
    }

    // No exception may pass through expat. It can call once more after a stop.
    template <typename Step> static void guarded(void *data, Step step)
    {
        auto &self = *static_cast<XmlReader *>(data);
        try {
            if (self.is_stopped_ || step(self)) {
                return;
            }
        } catch (...) {
            self.error_ = std::current_exception();
        }
        self.is_stopped_ = true;
        XML_StopParser(self.parser_.get(), XML_FALSE);
    }

    static void on_start(void *data, const char *name, const char **)
    {
        guarded(data, [&](XmlReader &self) {
            self.text_.clear();
            return self.path_.append("/").append(name).size() <= max_xml_path;
        });
    }

    static void on_end(void *data, const char *)
    {
        guarded(data, [](XmlReader &self) {
            self.element_(self.path_, self.text_);
            self.path_.erase(self.path_.rfind('/'));
            self.text_.clear();
            return true;
        });
    }

    static void on_text(void *data, const char *text, int size)
    {
        guarded(data, [&](XmlReader &self) {
            self.text_.append(text, static_cast<size_t>(size));
            return true;
        });
    }

    static void on_doctype(void *data, const char *, const char *, const char *, int)
    {
        guarded(data, [](XmlReader &) { return false; });
    }

    const Element &element_;
    std::unique_ptr<XML_ParserStruct, void (*)(XML_Parser)> parser_;
    std::string path_;
    std::string text_;
    std::exception_ptr error_;
    bool is_stopped_ = false;
};

std::optional<ListPage> parse_list(std::string_view xml)
{
    ListPage page;
    ListedObject object;
    std::string truncated;
    bool has_size = false;
    bool is_whole = true;
    auto take = [&](const std::string &path, const std::string &text) {
        if (path == "/ListBucketResult/Contents/Key") {
            object.key = text;
        } else if (path == "/ListBucketResult/Contents/Size") {
            const char *end = text.data() + text.size();
            auto read = std::from_chars(text.data(), end, object.size);
            has_size = read.ec == std::errc() && read.ptr == end;
        } else if (path == "/ListBucketResult/Contents") {
            is_whole = is_whole && has_size && !object.key.empty();
            if (is_whole) {
                page.objects.push_back(std::move(object));
            }
            object = {};
            has_size = false;
        } else if (path == "/ListBucketResult/IsTruncated") {
            truncated = text;
        } else if (path == "/ListBucketResult/NextContinuationToken") {
            page.next_token = text;
        }
    };
    if (!XmlReader::read(xml, take) || !is_whole) {
        return std::nullopt;
    }
    if (truncated == "false") {
        page.next_token.clear();
    } else if (truncated != "true" || page.next_token.empty()) {
        return std::nullopt;
    }
    return page;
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
           status == 429 ||
           is_among(code, {"RequestTimeout", "SlowDown", "Throttling", "InternalError",
                           "OperationAborted", "IncompleteBody", "BadDigest",
                           "XAmzContentSHA256Mismatch", "TemporaryRedirect"});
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
    std::string code;
    std::string message;
    std::string region = printable(answer.region);
    XmlReader::read(answer.body, [&](const std::string &path, const std::string &text) {
        // The name of the root differs among servers.
        std::string field = path.substr(path.find('/', 1) + 1);
        if (field == "Code") {
            code = printable(text);
        } else if (field == "Message") {
            message = printable(text);
        } else if (field == "Region") {
            region = printable(text);
        }
    });
    auto [exit, advice] = advise(answer, code, region, at);
    return {code, exit,
            at.server + " answers " + std::to_string(answer.status) +
                (code.empty() ? "" : ' ' + code) +
                (message.empty() ? "" : " (" + message + ')') + ": " + advice};
}

} // namespace cli::archive::s3
