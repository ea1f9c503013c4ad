// Calls that differ between Linux and macOS, for the program and its gateway.
#pragma once
#include <charconv>
#include <cstdint>

#include <sys/socket.h>

#ifdef __APPLE__
extern "C" char **environ;
#endif

namespace cli
{

enum class Blocking : std::uint8_t { yes, no };

// Like socket(), accept() and socketpair(), but no child inherits the descriptors.
int open_socket(int family, int type, Blocking blocking);
int accept_socket(int listener, sockaddr *from, socklen_t *size); // it does not block
int open_socket_pair(int ends[2], Blocking blocking);

// False: nothing has arrived within the time.
bool await_stdin(int timeout_ms);

// The file with which this program can be started again.
const char *program_path();
std::uint64_t resident_bytes();
// As far as the system allows.
void raise_file_limit();

// std::from_chars(). The library of Apple's compiler has it only for integers.
std::from_chars_result read_number(const char *begin, const char *end, double &out);
template <typename Integer>
std::from_chars_result read_number(const char *begin, const char *end, Integer &out)
{
    return std::from_chars(begin, end, out);
}

} // namespace cli
