// Converts text files of other systems to UTF-8.
#pragma once
#include "converter.hpp"

#include <memory>
#include <string>
#include <string_view>

namespace cli
{

// Decodes a file piece by piece. A byte order mark selects the encoding and is removed.
// On old Macs, lines end with CR alone; this is recognized when the first piece has no
// LF, and CR becomes LF then. Bytes that are invalid in the encoding stay invalid in
// UTF-8, so that the reader can report their line.
class Decoder
{
  public:
    // `encoding` is a name that iconv knows, for files without a mark. "": UTF-8, or
    // UTF-16 if the first characters show it. Throws UsageError.
    explicit Decoder(std::string encoding = "");

    void add(std::string_view bytes, std::string &out);
    void finish(std::string &out); // call it after the last piece
    // "UTF-8" or another name; known after the first piece.
    const std::string &encoding() const
    {
        return encoding_;
    }
    // Whether all further bytes stay as they are.
    bool changes_nothing() const
    {
        return has_begun_ && !converter_ && !has_cr_ends_;
    }

  private:
    void detect();
    void decode(std::string &out, bool is_last);
    void convert(std::string &out, bool is_last);

    std::string encoding_;
    bool is_detected_ = false;
    bool has_begun_ = false;
    bool has_cr_ends_ = false;
    // empty for UTF-8, which needs no conversion
    std::unique_ptr<Converter> converter_;
    std::string raw_; // bytes that were not decoded yet
};

// Converts a whole file. When the file is binary, throws UsageError with a message that
// begins with `name`. `encoding` is the argument of Decoder.
std::string to_utf8(std::string_view bytes, const std::string &name,
                    const std::string &encoding = "");

// Returns the size of the first UTF-8 character of a text that is not empty; 0: it is
// not valid.
size_t read_character(char32_t &c, std::string_view text);
// The number of valid UTF-8 bytes at the beginning (RFC 3629).
size_t valid_utf8(std::string_view text);
void append_utf8(std::string &out, char32_t character);

// Throws Failure when the text is not UTF-8 or contains a zero byte. `encoding` is the
// encoding of the file, from Decoder; the message begins with `where`.
void check_text(std::string_view text, const std::string &encoding,
                const std::string &where);

// The same for a word of the command line. Throws UsageError, which begins with `what`
// and ends with `advice`.
void check_argument(std::string_view text, const std::string &what,
                    const std::string &advice);

// The beginning of a value, for messages: on one line and in UTF-8.
std::string excerpt(std::string_view text);

} // namespace cli
