// Small files in a node's data folder.
#pragma once
#include "errors.hpp"

#include <iosfwd>
#include <optional>
#include <string>

#include <sys/types.h>

namespace cli
{

// All functions except is_directory() throw Failure when the system refuses access. The
// message names the owner of the file.
bool is_directory(const std::string &path);
bool is_pipe(const std::string &path); // or a socket or device: it can be read only once
bool exists(const std::string &path);
void make_directory(const std::string &path); // creates parents too; throws Failure

// After a failed call: the message of errno. When access was refused, it also names the
// owner of the file. Refused access and a full disk have exit codes of their own.
[[noreturn]] void throw_errno(const std::string &what, const std::string &path,
                              int code = exit_failed);

// A stream takes a failed read for its end. These two throw Failure instead.
std::string read_bytes(std::istream &in, const std::string &name, size_t max);
int read_stdin_byte(); // or EOF

// The text without the newline at the end; "" when there is no such file.
std::string read_line(const std::string &path);
// Reads a small file of the library. Throws Failure.
std::string read_all(const std::string &path);
// Reads at most `max` bytes of a file, or of stdin for "-". The file may be longer or
// endless. Throws Failure.
std::string read_some(const std::string &path, size_t max);
// Returns the value of an operand; "-" reads it from stdin. Throws Failure with the
// message `rule` as soon as there are more than `max` bytes.
std::string read_operand(const std::string &operand, size_t max, const char *rule);
// Returns the next line of stdin without its end; empty: there is none. Throws Failure
// when a line has more than `max` bytes.
std::optional<std::string> read_stdin_line(size_t max);
// Replaces the whole file at once: readers see the old text or the new one.
void write_file(const std::string &path, const std::string &text, mode_t mode = 0644);

// Before a backup: throws Failure for a key or the data of a node. They may have no copy.
// Also for stdout, a pipe or a device: the backup would take only its name.
void refuse_to_replace_state(const std::string &path);

// The process id in a file; 0: there is none, or it cannot be read.
pid_t read_pid(const std::string &path);

} // namespace cli
