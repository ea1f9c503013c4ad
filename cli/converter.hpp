// iconv of the C library, from one encoding to UTF-8.
#pragma once
#include <string>
#include <string_view>

namespace cli
{

class Converter
{
  public:
    // The name is in upper case. Throws UsageError.
    explicit Converter(const std::string &encoding);
    ~Converter();
    Converter(const Converter &) = delete;
    Converter &operator=(const Converter &) = delete;

    static bool knows(const std::string &encoding);
    // Moves a part of `bytes` to `out`. Returns 0, or why it has stopped: E2BIG (call it
    // again), EILSEQ (an invalid byte) or EINVAL (the last character is not complete).
    // Without bytes, it writes what it has kept of the last character.
    int convert(std::string &out, std::string_view &bytes);

  private:
    void *iconv_;
    bool is_jis_ = false;
    bool is_shift_jis_ = false;
};

} // namespace cli
