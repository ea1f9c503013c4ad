#include "gateway/http/json_plain.hpp"

#include "gateway/http/json_text.hpp"
#include "system.hpp"

#include <charconv>
#include <memory>
#include <string>

namespace gateway
{
namespace
{

class PlainJson
{
  public:
    PlainJson(std::string_view text, std::size_t flags) : rest_(text), flags_(flags)
    {
    }

    json_t *read_whole()
    {
        Tree tree(peek() == '[' || peek() == '{' ? read_value(0) : nullptr, json_decref);
        peek();
        return rest_.empty() ? tree.release() : nullptr;
    }

  private:
    using Tree = std::unique_ptr<json_t, void (*)(json_t *)>;
    static constexpr int max_depth = 32;

    // Skips white space. Returns NUL at the end.
    char peek()
    {
        for (; !rest_.empty(); rest_.remove_prefix(1)) {
            char c = rest_.front();
            if (c != ' ' && c != '\n' && c != '\t' && c != '\r') {
                return c;
            }
        }
        return '\0';
    }

    bool accept(char wanted)
    {
        bool is_there = peek() == wanted;
        rest_.remove_prefix(is_there ? 1 : 0);
        return is_there;
    }

    std::string_view take(std::size_t size)
    {
        std::string_view token = rest_.substr(0, size);
        rest_.remove_prefix(token.size());
        return token;
    }

    json_t *ask_jansson(std::string_view token) const
    {
        return json_loadb(token.data(), token.size(), flags_ | JSON_DECODE_ANY, nullptr);
    }

    // NOLINTBEGIN(misc-no-recursion): max_depth ends it
    json_t *read_value(int depth)
    {
        if (depth == max_depth) {
            return nullptr;
        }
        if (accept('[')) {
            return read_array(depth + 1);
        }
        if (accept('{')) {
            return read_object(depth + 1);
        }
        return peek() == '"' ? read_string() : read_word();
    }

    json_t *read_array(int depth)
    {
        Tree array(json_array(), json_decref);
        for (bool is_first = true; !accept(']'); is_first = false) {
            if (!(is_first || accept(',')) ||
                json_array_append_new(array.get(), read_value(depth)) != 0) {
                return nullptr;
            }
        }
        return array.release();
    }

    json_t *read_object(int depth)
    {
        Tree object(json_object(), json_decref);
        for (bool is_first = true; !accept('}'); is_first = false) {
            if (!(is_first || accept(',')) || !accept('"')) {
                return nullptr;
            }
            std::string key(take(skip_plain_ascii(rest_, 0)));
            if (take(1) != "\"" || !accept(':') ||
                json_object_set_new_nocheck(object.get(), key.c_str(),
                                            read_value(depth)) != 0) {
                return nullptr;
            }
        }
        return object.release();
    }
    // NOLINTEND(misc-no-recursion)

    json_t *read_string()
    {
        bool is_plain = true;
        std::size_t end = skip_plain_ascii(rest_, 1);
        for (; end < rest_.size() && rest_[end] != '"'; is_plain = false) {
            if (static_cast<unsigned char>(rest_[end]) < ' ') {
                return nullptr;
            }
            end = skip_plain_ascii(rest_, end + (rest_[end] == '\\' ? 2 : 1));
        }
        if (end >= rest_.size()) {
            return nullptr;
        }
        std::string_view token = take(end + 1);
        std::string_view text = token.substr(1, end - 1);
        json_t *json =
            is_plain ? json_stringn_nocheck(text.data(), text.size()) : unescape(text);
        return json != nullptr ? json : ask_jansson(token);
    }

    // It knows the escapes of one letter. json_stringn() checks the UTF-8.
    static json_t *unescape(std::string_view text)
    {
        constexpr std::string_view letters = "\"\\/bfnrt";
        constexpr std::string_view meanings = "\"\\/\b\f\n\r\t";
        std::string out;
        out.reserve(text.size());
        for (auto at = text.find('\\'); at != std::string_view::npos;
             at = text.find('\\')) {
            std::size_t letter = letters.find(text[at + 1]);
            if (letter == std::string_view::npos) {
                return nullptr;
            }
            out.append(text.substr(0, at)) += meanings[letter];
            text.remove_prefix(at + 2);
        }
        out += text;
        return json_stringn(out.data(), out.size());
    }

    // A number, true, false or null.
    json_t *read_word()
    {
        std::string_view word = take(rest_.find_first_not_of("0123456789+-.Eaeflnrstu"));
        if (word == "true" || word == "false" || word == "null") {
            return word == "null" ? json_null() : json_boolean(word == "true");
        }
        // from_chars() would also take "01", ".1", "1." and "nan".
        auto has_digit = [word](std::size_t at) {
            return at < word.size() && word[at] >= '0' && word[at] <= '9';
        };
        std::size_t first = word.substr(0, 1) == "-" ? 1 : 0;
        std::size_t point = word.find('.');
        if (!has_digit(first) || (word[first] == '0' && has_digit(first + 1)) ||
            (point != std::string_view::npos && !has_digit(point + 1))) {
            return nullptr;
        }
        bool is_real = (flags_ & JSON_DECODE_INT_AS_REAL) != 0 ||
                       word.find_first_of(".eE") != std::string_view::npos;
        return is_real ? convert(word, json_real) : convert(word, json_integer);
    }

    template <typename Number>
    static json_t *convert(std::string_view word, json_t *(*create)(Number))
    {
        Number number = 0;
        auto [end, error] =
            cli::read_number(word.data(), word.data() + word.size(), number);
        return error == std::errc() && end == word.data() + word.size() ? create(number)
                                                                        : nullptr;
    }

    std::string_view rest_;
    std::size_t flags_;
};

} // namespace

json_t *load_plain_json(std::string_view text, std::size_t flags)
{
    constexpr std::size_t known = JSON_ALLOW_NUL | JSON_DECODE_INT_AS_REAL;
    return (flags & ~known) == 0 ? PlainJson(text, flags).read_whole() : nullptr;
}

} // namespace gateway
