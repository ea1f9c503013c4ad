#include "gateway/http/setting_file.hpp"

#include "encoding.hpp"
#include "gateway/http/refusal.hpp"

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <memory>

namespace gateway
{

std::string read_setting_file(const std::string &key, const std::string &path)
{
    const std::size_t max_bytes = 1U << 20U;
    auto close = [](std::FILE *file) { std::fclose(file); };
    std::unique_ptr<std::FILE, decltype(close)> file(std::fopen(path.c_str(), "re"),
                                                     close);
    std::string bytes(max_bytes + 1, '\0');
    if (file) {
        bytes.resize(std::fread(bytes.data(), 1, bytes.size(), file.get()));
    }
    if (!file || std::ferror(file.get()) != 0) {
        int cause = errno;
        throw Refusal(cause == ENOENT ? DEBROS_ENOTFOUND : DEBROS_EINVAL,
                      key + ": " + in_quotes(path) +
                          " cannot be read: " + std::strerror(cause));
    }
    if (bytes.size() > max_bytes) {
        throw Refusal(DEBROS_EINVAL, key + ": " + path + " is larger than 1 MiB");
    }
    std::string text;
    cli::Decoder decoder;
    decoder.add(bytes, text);
    decoder.finish(text);
    return text;
}

} // namespace gateway
