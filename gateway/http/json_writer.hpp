// Writes JSON straight into a string. It adds the commas, but does not check the nesting.
#pragma once
#include <debros.h>

#include <cstdint>
#include <string>
#include <string_view>

namespace gateway
{

inline std::string_view view(debros_bytes bytes)
{
    return {reinterpret_cast<const char *>(bytes.data), bytes.len};
}

inline debros_bytes bytes_of(std::string_view text)
{
    return {reinterpret_cast<const std::uint8_t *>(text.data()), text.size()};
}

bool is_utf8(std::string_view bytes);

// Like resize(), but it frees the memory of a large end, which no share counts any more.
void cut_back(std::string &answer, std::size_t size);

// It has no state besides the string. So a copy goes on where another one has stopped,
// and out.resize() takes back what was written.
class JsonWriter
{
  public:
    explicit JsonWriter(std::string &out) : out_(out)
    {
    }

    JsonWriter &begin_object();
    JsonWriter &end_object();
    JsonWriter &begin_array();
    JsonWriter &end_array();
    JsonWriter &key(std::string_view name);

    // A byte that is not UTF-8 becomes U+FFFD.
    JsonWriter &text(std::string_view value);
    JsonWriter &base64(std::string_view bytes);
    JsonWriter &integer(std::int64_t value);
    JsonWriter &natural(std::uint64_t value);
    // The shortest form that is read as the same number. Infinity is 1e999, NaN is null.
    JsonWriter &real(double value);
    JsonWriter &boolean(bool value);
    JsonWriter &null();
    // A value that is JSON already.
    JsonWriter &raw(std::string_view json);
    // The member NAME if the bytes are UTF-8, else NAME_base64.
    JsonWriter &bytes_member(std::string_view name, std::string_view bytes);

  private:
    // Adds a comma, unless the text is empty or ends with one of {[: or with white space.
    void separate();

    std::string &out_;
};

} // namespace gateway
