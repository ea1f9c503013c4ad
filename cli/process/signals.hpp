// Signals as events: they are read from a file descriptor.
#pragma once
#include <initializer_list>

#include <csignal>

namespace cli
{

// Create it before the first thread, because threads inherit the mask. A process has
// only one.
class Signals
{
  public:
    // Those of `later` wait until take_all().
    explicit Signals(std::initializer_list<int> numbers,
                     std::initializer_list<int> later = {});
    ~Signals();
    Signals(const Signals &) = delete;
    Signals &operator=(const Signals &) = delete;

    int fd() const noexcept
    {
        return fd_;
    }
    // Returns the next signal; 0: none has arrived within the time. -1: no time limit.
    int next(int timeout_ms);
    void take_all();

  private:
    sigset_t all_{};
    int fd_;
};

// For client commands: Ctrl-C ends the program at once with exit code 130.
void exit_on_interrupt();
// The same without a message, for commands that only end by Ctrl-C.
void exit_quietly_on_interrupt();
// For commands that mostly wait: when nobody reads stdout any more, the program ends at
// once as by SIGPIPE, and not only with the next write.
void end_without_reader();
// For commands that have to clean up: the first Ctrl-C is only noted, the second one ends
// the program.
void note_interrupt();
bool interrupted();

} // namespace cli
