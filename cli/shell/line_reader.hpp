// Reads lines from a terminal or a pipe.
#pragma once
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

    explicit LineReader(Complete complete);
    ~LineReader(); // saves the history
    LineReader(const LineReader &) = delete;
    LineReader &operator=(const LineReader &) = delete;

    bool is_terminal() const
    {
        return is_terminal_;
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
    bool is_terminal_;
    std::string history_; // file of the history; "": none
};

} // namespace cli
