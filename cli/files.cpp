#include "files.hpp"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <iostream>

#include <fcntl.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

extern "C" {
#include "files/node_file.h" // the same rule as for a backup of a program
}

namespace cli
{
namespace
{

std::string user_name(uid_t user)
{
    const passwd *entry = ::getpwuid(user);
    return entry ? entry->pw_name : "user " + std::to_string(user);
}

// Says who owns the file, or the folder that makes it inaccessible.
std::string refusal(const std::string &path)
{
    std::filesystem::path at = path;
    struct stat st {
    };
    while (::stat(at.c_str(), &st) != 0) {
        auto above = at.has_parent_path() ? at.parent_path() : ".";
        if (above == at) {
            return "permission denied: '" + path + "'";
        }
        at = above;
    }
    char mode[8];
    std::snprintf(mode, sizeof mode, "%04o", st.st_mode & 07777U);
    std::string owner = user_name(st.st_uid);
    return "permission denied: '" + path + "'" +
           (at == path ? "" : ": the folder '" + at.string() + "'") + " belongs to " +
           owner + " (mode " + mode + "), this process runs as " +
           user_name(::geteuid()) + ": " +
           (st.st_uid == ::geteuid() ? "change its mode"
                                     : "run as " + owner + ", or change the owner");
}

std::ifstream open_file(const std::string &path)
{
    std::ifstream in(path, std::ios::binary);
    if (in && is_directory(path)) {
        in.setstate(std::ios::failbit);
        errno = EISDIR;
    }
    if (!in) {
        throw_errno("cannot read", path, errno == ENOENT ? exit_not_found : exit_failed);
    }
    return in;
}

// False if `number` is an answer: there is no such file, or not for this user.
bool may_pass(int number)
{
    return number != 0 && number != ENOENT && number != ENOTDIR && number != ELOOP &&
           number != ENAMETOOLONG && number != EACCES && number != EPERM;
}

[[noreturn]] void throw_read_error(const std::string &name)
{
    throw_errno("cannot read", name, errno == EINTR ? exit_interrupted : exit_failed);
}

} // namespace

void throw_errno(const std::string &what, const std::string &path, int code)
{
    if (errno == EACCES || errno == EPERM) {
        throw Failure(exit_refused, refusal(path));
    }
    throw Failure(errno == ENOSPC || errno == EDQUOT ? exit_unavailable : code,
                  what + " " + path + ": " + std::strerror(errno));
}

bool is_directory(const std::string &path)
{
    std::error_code error;
    return std::filesystem::is_directory(path, error);
}

bool is_pipe(const std::string &path)
{
    std::error_code error;
    return std::filesystem::is_other(path, error);
}

bool exists(const std::string &path)
{
    bool found = ::access(path.c_str(), F_OK) == 0;
    if (!found && (errno == EACCES || may_pass(errno))) {
        throw_errno("cannot find", path);
    }
    return found;
}

void refuse_to_replace_state(const std::string &path)
{
    std::error_code error;
    char peer_id[64];
    debros_detail detail{};
    bool is_stdout =
        path == "-" || (std::filesystem::is_symlink(path, error) &&
                        std::filesystem::equivalent(path, "/dev/stdout", error));
    if (is_stdout || std::filesystem::is_other(path, error)) {
        throw UsageError("a backup needs a file, and '" + path +
                         "' is none: use a name such as shop.db, or `debros dump` for a "
                         "pipe");
    }
    if (std::filesystem::is_regular_file(path, error) || may_pass(error.value())) {
        debros_detail why{};
        int err = debros_identity_read(path.c_str(), peer_id, &why);
        err = dbr_node_file_refuse_key(path.c_str(), err, &why, &detail);
        if (err != 0) {
            throw Failure(err == DEBROS_EEXISTS ? exit_conflict : exit_failed,
                          detail.text);
        }
    }
    auto resolved =
        std::filesystem::weakly_canonical(std::filesystem::absolute(path, error), error);
    if (dbr_node_file_refuse(path.c_str(), &detail) != 0 ||
        (!resolved.empty() &&
         dbr_node_file_refuse_new(path.c_str(), resolved.c_str(), &detail) != 0)) {
        throw Failure(exit_conflict, detail.text);
    }
}

void make_directory(const std::string &path)
{
    std::error_code error;
    std::filesystem::create_directories(path, error);
    if (error == std::errc::permission_denied) {
        throw Failure(exit_refused, refusal(path));
    }
    if (error || !is_directory(path)) {
        throw Failure(exit_failed,
                      "cannot create the folder " + path + ": " +
                          (error ? error.message() : "there is a file with this name"));
    }
}

std::string read_bytes(std::istream &in, const std::string &name, size_t max)
{
    std::string bytes;
    size_t size = 0;
    do { // `max` can be far more than the file has
        bytes.resize(std::min(max, std::max<size_t>(BUFSIZ, 2 * size)));
        errno = 0; // libc++ gives no other sign for a file
        in.read(bytes.data() + size, static_cast<std::streamsize>(bytes.size() - size));
        size += static_cast<size_t>(in.gcount());
    } while (in && size < max);
    bool has_error =
        &in == &std::cin ? std::ferror(stdin) != 0 : errno != 0 && errno != ENOTTY;
    if (!in && has_error) {
        throw_read_error(name);
    }
    bytes.resize(size);
    return bytes;
}

int read_stdin_byte()
{
    int c = std::getc(stdin);
    if (c == EOF && std::ferror(stdin)) {
        throw_read_error("stdin");
    }
    return c;
}

std::string read_line(const std::string &path)
{
    std::string text = exists(path) ? read_all(path) : "";
    return text.substr(0, text.find('\n'));
}

std::string read_all(const std::string &path)
{
    std::string text;
    for (std::ifstream in = open_file(path); in;) {
        text += read_bytes(in, path, BUFSIZ);
    }
    return text;
}

static std::string read_stdin(size_t max)
{
    constexpr size_t chunk = 65536;
    std::string text;
    ssize_t got = 1;
    while (got != 0 && text.size() < max) {
        size_t had = text.size();
        text.resize(std::min(max, had + chunk));
        got = ::read(STDIN_FILENO, &text[had], text.size() - had);
        text.resize(had + static_cast<size_t>(got > 0 ? got : 0));
        if (got < 0 && errno != EINTR) {
            throw_errno("cannot read", "stdin");
        }
    }
    return text;
}

std::string read_operand(const std::string &operand, size_t max, const char *rule)
{
    std::string text = operand == "-" ? read_stdin(max + 1) : operand;
    if (operand == "-" && text.size() > max) {
        throw Failure(exit_limit, std::string(rule) + ", and stdin has more");
    }
    return text;
}

std::optional<std::string> read_stdin_line(size_t max)
{
    std::string line;
    int c = read_stdin_byte();
    if (c == EOF) {
        return std::nullopt;
    }
    for (; c != EOF && c != '\n'; c = read_stdin_byte()) {
        line += static_cast<char>(c);
        if (line.size() > max) {
            throw Failure(exit_limit, "a line of stdin has more than " +
                                          std::to_string(max) + " bytes");
        }
    }
    return line;
}

std::string read_some(const std::string &path, size_t max)
{
    if (path == "-") {
        return read_stdin(max);
    }
    std::ifstream in = open_file(path);
    return read_bytes(in, path, max);
}

void write_file(const std::string &path, const std::string &text, mode_t mode)
{
    std::string draft = path + ".new";
    int fd = ::open(draft.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, mode);
    if (fd < 0) {
        throw_errno("cannot write", draft);
    }
    bool written =
        ::write(fd, text.data(), text.size()) == static_cast<ssize_t>(text.size());
    bool closed = ::close(fd) == 0;
    if (!written || !closed || ::rename(draft.c_str(), path.c_str()) != 0) {
        throw_errno("cannot write", path);
    }
}

pid_t read_pid(const std::string &path)
{
    long pid = 0;
    std::ifstream(path) >> pid;
    return static_cast<pid_t>(pid);
}

} // namespace cli
