#include "archive/s3_connection.hpp"

#include "archive/bucket.hpp"
#include "archive/curl_library.hpp"
#include "errors.hpp"

#include <algorithm>

namespace cli::archive::s3
{

constexpr long connect_timeout_s = 10;
constexpr long stall_timeout_s = 30;
constexpr long stall_bytes_per_s = 256;
constexpr long receive_buffer_bytes = 256 << 10;

// One request on a handle. It owns all that the options point to.
class Transfer
{
  public:
    Transfer(CURL *handle, const Location &at, const std::atomic<bool> &is_cancelled)
        : handle_(handle), at_(at), is_cancelled_(is_cancelled)
    {
    }
    ~Transfer()
    {
        curl_.easy_reset(handle_);
        curl_.slist_free_all(headers_);
    }
    Transfer(const Transfer &) = delete;
    Transfer &operator=(const Transfer &) = delete;

    Answer run(const Request &request)
    {
        set_transport();
        set_request(request);
        CURLcode code = curl_.easy_perform(handle_);
        if (code != CURLE_OK) {
            fail(code);
        }
        curl_.easy_getinfo(handle_, CURLINFO_RESPONSE_CODE, &answer_.status);
        answer_.date = header("date");
        answer_.region = header("x-amz-bucket-region");
        return std::move(answer_);
    }

  private:
    template <typename Value> void set(CURLoption option, Value value)
    {
        CURLcode code = curl_.easy_setopt(handle_, option, value);
        if (code != CURLE_OK) {
            throw Failure(exit_failed, "libcurl refuses its option " +
                                           std::to_string(option) + ": " +
                                           curl_.easy_strerror(code));
        }
    }

    // Only the given server gets the request: no proxy, and no redirect.
    void set_transport()
    {
        set(CURLOPT_PROXY, "");
        set(CURLOPT_HTTP_VERSION, long{CURL_HTTP_VERSION_1_1});
        set(CURLOPT_NOSIGNAL, 1L);
        set(CURLOPT_CONNECTTIMEOUT, connect_timeout_s);
        set(CURLOPT_LOW_SPEED_TIME, stall_timeout_s);
        set(CURLOPT_LOW_SPEED_LIMIT, stall_bytes_per_s);
        set(CURLOPT_BUFFERSIZE, receive_buffer_bytes);
        set(CURLOPT_ERRORBUFFER, error_);
        set(CURLOPT_WRITEFUNCTION, on_data);
        set(CURLOPT_WRITEDATA, this);
        set(CURLOPT_XFERINFOFUNCTION, on_progress);
        set(CURLOPT_XFERINFODATA, this);
        set(CURLOPT_NOPROGRESS, 0L);
        const std::string &ca_file = at_.ca_file.empty() ? curl_.ca_file : at_.ca_file;
        if (!ca_file.empty()) {
            set(CURLOPT_CAINFO, ca_file.c_str());
            // Some TLS libraries lack this option.
            curl_.easy_setopt(handle_, CURLOPT_CAPATH, static_cast<char *>(nullptr));
        }
    }

    void set_request(const Request &request)
    {
        std::string_view body = request.body.value_or("");
        body = body.empty() ? "" : body; // for NULL, libcurl would read stdin
        set(CURLOPT_URL, request.url.c_str());
        set(CURLOPT_CUSTOMREQUEST, request.method);
        set(CURLOPT_USERAGENT, "debros/" DEBROS_VERSION);
        for (const auto &one : signed_headers(request, at_, std::time(nullptr))) {
            add(one.first + ": " + one.second);
        }
        if (request.body) {
            set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(body.size()));
            // NOLINTNEXTLINE(bugprone-suspicious-stringview-data-usage): it has the size
            set(CURLOPT_POSTFIELDS, body.data());
        }
        set(CURLOPT_HTTPHEADER, headers_);
    }

    void add(const std::string &line)
    {
        curl_slist *longer = curl_.slist_append(headers_, line.c_str());
        if (!longer) {
            throw std::bad_alloc();
        }
        headers_ = longer;
    }

    std::string header(const char *name) const
    {
        curl_header *found = nullptr;
        CURLHcode code = curl_.easy_header(handle_, name, 0, CURLH_HEADER, -1, &found);
        return code == CURLHE_OK ? found->value : "";
    }

    static size_t on_data(char *bytes, size_t, size_t size, void *data)
    {
        auto &self = *static_cast<Transfer *>(data);
        std::string &body = self.answer_.body;
        if (size > max_object_bytes - body.size()) {
            self.is_too_large_ = true;
            return 0;
        }
        try {
            if (body.empty()) {
                curl_off_t length = 0;
                self.curl_.easy_getinfo(self.handle_, CURLINFO_CONTENT_LENGTH_DOWNLOAD_T,
                                        &length);
                body.reserve(static_cast<size_t>(
                    std::clamp<curl_off_t>(length, 0, max_object_bytes)));
            }
            body.append(bytes, size);
        } catch (const std::bad_alloc &) {
            return 0;
        }
        return size;
    }

    // libcurl calls it at least once a second.
    static int on_progress(void *data, curl_off_t, curl_off_t, curl_off_t, curl_off_t)
    {
        return static_cast<Transfer *>(data)->is_cancelled_ ? 1 : 0;
    }

    [[noreturn]] void fail(CURLcode code) const
    {
        if (is_too_large_) {
            throw Failure(exit_limit, "it is larger than any object of an archive");
        }
        std::string text =
            at_.server + ": " + (error_[0] ? error_ : curl_.easy_strerror(code));
        switch (code) {
        case CURLE_ABORTED_BY_CALLBACK:
            throw Failure(exit_interrupted, "interrupted");
        case CURLE_PEER_FAILED_VERIFICATION:
        case CURLE_SSL_CACERT_BADFILE:
            throw Failure(exit_refused,
                          text + ": check the name of the server and the clock, or set "
                                 "AWS_CA_BUNDLE to the certificate of its authority");
        case CURLE_URL_MALFORMAT:
        case CURLE_UNSUPPORTED_PROTOCOL:
            throw Failure(exit_usage, text + ": check AWS_ENDPOINT_URL");
        default:
            throw Failure(exit_unavailable, text);
        }
    }

    const Libcurl &curl_ = libcurl();
    CURL *handle_;
    const Location &at_;
    const std::atomic<bool> &is_cancelled_;
    curl_slist *headers_ = nullptr;
    char error_[CURL_ERROR_SIZE] = "";
    Answer answer_;
    bool is_too_large_ = false;
};

Connection::Connection(const Location &at, const std::atomic<bool> &is_cancelled)
    : at_(at), is_cancelled_(is_cancelled),
      handle_(libcurl().easy_init(), libcurl().easy_cleanup)
{
    if (!handle_) {
        throw std::bad_alloc();
    }
}

Answer Connection::send(const Request &request)
{
    return Transfer(handle_.get(), at_, is_cancelled_).run(request);
}

} // namespace cli::archive::s3
