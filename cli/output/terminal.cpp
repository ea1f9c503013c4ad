#include "output/terminal.hpp"

#include "byte_text.hpp"
#include "encoding.hpp"

#include <iostream>

#include <unistd.h>

namespace cli
{
namespace
{

bool is_stdout_terminal = false;

// DEL and C1; the line and paragraph separators; embeddings, overrides and isolates of
// Unicode's bidirectional algorithm.
bool is_high_control(char32_t c)
{
    return (c >= 0x7f && c <= 0x9f) || (c >= 0x2028 && c <= 0x202e) ||
           (c >= 0x2066 && c <= 0x2069);
}

std::string escape(std::string_view text, bool keeps_lines)
{
    std::string out;
    out.reserve(text.size());
    while (!text.empty()) {
        char32_t c = 0;
        size_t size = read_character(c, text);
        bool is_layout = c == '\n' || c == '\t' || text.substr(0, 2) == "\r\n";
        if (size == 0 || (c < 0x20 && !(keeps_lines && is_layout))) {
            size = 1;
            out += "\\x" + hex(text.substr(0, 1));
        } else if (is_high_control(c)) {
            const char code[] = {static_cast<char>(c >> 8), static_cast<char>(c)};
            out += "\\u" + hex({code, sizeof code});
        } else {
            out += text.substr(0, size);
        }
        text.remove_prefix(size);
    }
    return out;
}

// Has no state, so that several threads can write.
class EscapingBuffer : public std::streambuf
{
  public:
    explicit EscapingBuffer(std::streambuf *next) : next_(next)
    {
    }

  protected:
    std::streamsize xsputn(const char *text, std::streamsize size) override
    {
        std::string out = escaped({text, static_cast<size_t>(size)});
        auto length = static_cast<std::streamsize>(out.size());
        return next_->sputn(out.data(), length) == length ? size : 0;
    }
    int_type overflow(int_type c) override
    {
        char one = traits_type::to_char_type(c);
        bool has_failed = c != traits_type::eof() && xsputn(&one, 1) != 1;
        return has_failed ? traits_type::eof() : traits_type::not_eof(c);
    }
    int sync() override
    {
        return next_->pubsync();
    }

  private:
    std::streambuf *next_;
};

} // namespace

// The buffers are never deleted: the streams use them until the process has ended.
void protect_terminal()
{
    is_stdout_terminal = ::isatty(STDOUT_FILENO) != 0;
    if (is_stdout_terminal) {
        std::cout.rdbuf(new EscapingBuffer(std::cout.rdbuf()));
    }
    if (::isatty(STDERR_FILENO) != 0) {
        std::cerr.rdbuf(new EscapingBuffer(std::cerr.rdbuf()));
    }
}

bool stdout_is_terminal()
{
    return is_stdout_terminal;
}

std::string escaped(std::string_view text)
{
    return escape(text, true);
}

std::string escaped_line(std::string_view text)
{
    return escape(text, false);
}

std::string shown_line(std::string text)
{
    return is_stdout_terminal ? escaped_line(text) : std::move(text);
}

} // namespace cli
