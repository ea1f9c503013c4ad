#include "shell/line_reader.hpp"

#include "errors.hpp"
#include "files.hpp"
#include "options.hpp"
#include "system.hpp"

#include <algorithm>
#include <csetjmp>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <iostream>
#include <utility>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#ifdef HAVE_LIBEDIT
#include <editline/readline.h>
#endif

namespace cli
{

constexpr size_t line_max = 16 << 20; // more than a transaction may have

#ifdef HAVE_LIBEDIT

static std::string history_file()
{
    std::string state = environment("XDG_STATE_HOME");
    std::string home = environment("HOME");
    if (state.empty() && !home.empty()) {
        state = home + "/.local/state";
    }
    std::error_code error;
    std::filesystem::create_directories(state + "/debros", error);
    return state.empty() || error ? "" : state + "/debros/sql_history";
}

// libedit supports only one such function in a program.
static LineReader::Complete complete_word;
static std::vector<std::string> found;
static sigjmp_buf before_line;
static volatile std::sig_atomic_t is_reading = 0;

static char *next_match(const char *, int number)
{
    auto at = static_cast<size_t>(number);
    return at < found.size() ? ::strdup(found[at].c_str()) : nullptr;
}

static char **matches(const char *word, int, int)
{
    found = complete_word(word);
    rl_attempted_completion_over = 1; // no completion of file names
    return found.empty() ? nullptr : rl_completion_matches(word, next_match);
}

// libedit would continue to read after a signal, so the signal handler leaves it with a
// jump, as in psql.
static void leave_line(int)
{
    if (is_reading) {
        is_reading = 0;
        siglongjmp(before_line, 1);
    }
}

// No object with a destructor may exist here, because a signal jumps out of this
// function.
static char *read_line_or_cancel(const char *prompt, bool *canceled)
{
    struct sigaction action, before;
    std::memset(&action, 0, sizeof action);
    action.sa_handler = leave_line;
    sigaction(SIGINT, &action, &before);
    char *volatile line = nullptr;
    *canceled = sigsetjmp(before_line, 1) != 0;
    if (!*canceled) {
        is_reading = 1;
        line = ::readline(prompt);
    }
    is_reading = 0;
    sigaction(SIGINT, &before, nullptr);
    return line;
}

static std::optional<std::string> typed_line(const std::string &prompt)
{
    bool canceled = false;
    char *line = read_line_or_cancel(prompt.c_str(), &canceled);
    if (canceled) {
        throw LineReader::Canceled();
    }
    if (!line) {
        return std::nullopt;
    }
    std::string text(line);
    std::free(line);
    return text;
}

constexpr int max_history = 1000;

LineReader::LineReader(const std::string &encoding, Complete complete)
    : is_terminal_(::isatty(STDIN_FILENO) != 0 && ::isatty(STDOUT_FILENO) != 0),
      decoder_(is_terminal_ ? "UTF-8" : encoding)
{
    if (is_terminal_) {
        complete_word = std::move(complete);
        rl_readline_name = "debros";
        rl_initialize();
        rl_catch_signals = 0;
        rl_attempted_completion_function = matches;
        rl_completer_word_break_characters =
            const_cast<char *>(" \t\n\"'`();,=<>+-*/|[].");
        using_history();
        stifle_history(max_history);
        history_ = history_file();
        read_history(history_.c_str());
    }
}

LineReader::~LineReader()
{
    if (!history_.empty()) {
        ::umask(077); // statements may contain passwords
        clear_history(); // other shells may have written the file meanwhile
        read_history(history_.c_str());
        for (const std::string &line : added_) {
            add_history(line.c_str());
        }
        write_history(history_.c_str());
    }
}

void LineReader::remember(const std::string &statement)
{
    if (is_terminal_) {
        std::string line = statement;
        std::replace(line.begin(), line.end(), '\n', ' ');
        add_history(line.c_str());
        added_.push_back(std::move(line));
        if (added_.size() > max_history) {
            added_.pop_front();
        }
    }
}

#else

static std::optional<std::string> typed_line(const std::string &prompt)
{
    std::string line;
    std::cout << prompt << std::flush;
    return std::getline(std::cin, line) ? std::optional<std::string>(line) : std::nullopt;
}

LineReader::LineReader(const std::string &encoding, Complete)
    : is_terminal_(::isatty(STDIN_FILENO) != 0 && ::isatty(STDOUT_FILENO) != 0),
      decoder_(is_terminal_ ? "UTF-8" : encoding)
{
}

LineReader::~LineReader() = default;

void LineReader::remember(const std::string &)
{
}

#endif

// Reads up to the byte of LF, and at most `max` bytes.
static std::string read_to_line_end(size_t max)
{
    std::string bytes;
    for (int c = 0; c != '\n' && bytes.size() < max && (c = read_stdin_byte()) != EOF;) {
        bytes += static_cast<char>(c);
    }
    return bytes;
}

// Reads nothing after the line: a program may wait for its result before it writes more.
std::optional<std::string> LineReader::piped_line()
{
    const size_t piece = 1 << 20;
    size_t rest = 0; // in UTF-16 and UTF-32, up to three more bytes belong to the LF
    size_t end = piped_.find('\n', at_);
    while (end == piped_.npos && !has_ended_ && piped_.size() - at_ <= line_max) {
        piped_.erase(0, std::exchange(at_, 0));
        size_t searched = piped_.size();
        std::string bytes = read_to_line_end(rest > 0 ? 1 : piece);
        has_ended_ = bytes.empty();
        rest = !has_ended_ && bytes.back() == '\n' ? 3 : rest - (rest > 0);
        if (has_ended_) {
            decoder_.finish(piped_);
        } else {
            decoder_.add(bytes, piped_);
        }
        end = piped_.find('\n', searched);
    }
    if (at_ == piped_.size()) {
        return std::nullopt;
    }
    std::string line = piped_.substr(at_, std::min(end, piped_.size()) - at_);
    if (line.size() > line_max) {
        throw Failure(exit_limit, "a line of stdin has more than " +
                                      std::to_string(line_max) + " bytes");
    }
    at_ = std::min(at_ + line.size() + 1, piped_.size());
    return line;
}

std::optional<std::string> LineReader::next(const std::string &prompt)
{
    if (is_terminal_) {
        return typed_line(prompt);
    }
    bool is_plain = at_ == piped_.size() && decoder_.changes_nothing();
    return is_plain && !has_ended_ ? read_stdin_line(line_max) : piped_line();
}

bool LineReader::is_idle(int ms) const
{
    if (at_ < piped_.size() || await_stdin(0)) {
        return false;
    }
    // Only a read shows whether the buffer of stdin, which std::cin uses, is empty too.
    int flags = ::fcntl(STDIN_FILENO, F_GETFL);
    ::fcntl(STDIN_FILENO, F_SETFL, flags | O_NONBLOCK);
    int c = std::getc(stdin);
    ::fcntl(STDIN_FILENO, F_SETFL, flags);
    if (c != EOF) {
        std::ungetc(c, stdin);
        return false;
    }
    std::clearerr(stdin);
    return !await_stdin(ms);
}

} // namespace cli
