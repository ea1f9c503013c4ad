// Reads lines from a terminal or a pipe.
#pragma once
#include "encoding.hpp"

#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace cli
{

class LineReader
{
  public:
    // Returns completions for the beginning of a word; called when the user presses Tab.
    using Complete = std::function<std::vector<std::string>(const std::string &)>;

    // `encoding` is that of a pipe, as for Decoder.
    LineReader(const std::string &encoding, Complete complete);
    ~LineReader(); // saves the history
    LineReader(const LineReader &) = delete;
    LineReader &operator=(const LineReader &) = delete;

    bool is_terminal() const
    {
        return is_terminal_;
    }
    const std::string &encoding() const // known after the first line
    {
        return decoder_.encoding();
    }
    // Without the line end; empty: there are no more lines. At a terminal, Ctrl-C throws
    // Canceled.
    std::optional<std::string> next(const std::string &prompt);
    // For a pipe: true if neither input nor its end arrives within this time.
    bool is_idle(int ms) const;
    void remember(const std::string &statement);

    struct Canceled {
    };

  private:
    std::optional<std::string> piped_line();

    bool is_terminal_;
    Decoder decoder_;
    std::string piped_; // in UTF-8; it was not returned yet from at_ on
    size_t at_ = 0;
    bool has_ended_ = false;
    std::string history_; // file of the history; "": none
    std::deque<std::string> added_; // to the history, by this shell
};

} // namespace cli
