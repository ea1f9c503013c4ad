#include "secrets.hpp"

#include "errors.hpp"
#include "files.hpp"
#include "system.hpp"

#include <debros/debros.hpp>

#include <cerrno>
#include <iostream>

#include <unistd.h>

namespace cli
{
namespace
{

constexpr std::size_t secret_max = 8192; // bytes
constexpr int next_line_ms = 500;        // the lines of one text arrive together

// A secret is a part of one string, so each string is checked alone.
class Hiding : public std::streambuf
{
  public:
    explicit Hiding(std::streambuf *out) : out_(out)
    {
    }

  private:
    std::streamsize xsputn(const char *data, std::streamsize size) override
    {
        std::string text = debros::hide_secrets({data, static_cast<std::size_t>(size)});
        auto left = static_cast<std::streamsize>(text.size());
        return out_->sputn(text.data(), left) == left ? size : 0;
    }
    int overflow(int c) override
    {
        return c == traits_type::eof() ? 0 : out_->sputc(static_cast<char>(c));
    }
    int sync() override
    {
        return out_->pubsync();
    }

    std::streambuf *out_;
};

bool has_a_line(const std::string &text)
{
    return text.find('\n', text.find_first_not_of(" \t\r\n")) != text.npos;
}

} // namespace

void hide_secrets_on_stderr()
{
    // It is never deleted, because std::cerr is used until the process ends.
    static Hiding *const hiding = new Hiding(std::cerr.rdbuf());
    std::cerr.rdbuf(hiding);
}

bool has_split_secret(const std::vector<std::string> &words)
{
    for (std::size_t i = 1; i < words.size(); i++) {
        std::string first = debros::hide_secrets(words[i - 1]);
        std::string both = debros::hide_secrets(words[i - 1] + " " + words[i]);
        if (first != words[i - 1] && both == first) {
            return true;
        }
    }
    return false;
}

std::string read_secret()
{
    std::string text;
    while (!has_a_line(text) || await_stdin(next_line_ms)) {
        char part[1024];
        ssize_t got = ::read(STDIN_FILENO, part, sizeof part);
        if (got == 0) {
            break;
        }
        if (got < 0 && errno != EINTR) {
            throw_errno("cannot read", "stdin");
        }
        text.append(part, static_cast<std::size_t>(got > 0 ? got : 0));
        if (text.size() > secret_max) {
            throw Failure(exit_limit,
                          "stdin has more than " + std::to_string(secret_max) + " bytes");
        }
    }
    return text;
}

} // namespace cli
