#include "load/text_file.hpp"

#include "errors.hpp"
#include "files.hpp"

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <utility>

#include <sys/stat.h>
#include <unistd.h>

namespace cli
{
namespace
{

const size_t chunk = 1 << 20; // bytes that are read at once

int close(std::FILE *file)
{
    return file == stdin ? 0 : std::fclose(file);
}

// In TMPDIR; it is deleted with the process.
std::FILE *open_temporary()
{
    std::string path = std::filesystem::temp_directory_path() / "debros-XXXXXX";
    int fd = ::mkstemp(path.data());
    if (fd < 0) {
        throw_errno("cannot create a file in", path.substr(0, path.rfind('/')));
    }
    ::unlink(path.c_str());
    return ::fdopen(fd, "w+b");
}

std::string read_piece(std::FILE *file, const std::string &path)
{
    std::string bytes(chunk, '\0');
    bytes.resize(std::fread(bytes.data(), 1, chunk, file));
    if (std::ferror(file)) {
        throw_errno("cannot read", path);
    }
    return bytes;
}

} // namespace

TextFile::TextFile(const std::string &path, const std::string &encoding)
    : path_(path), given_(encoding),
      file_(path == "-" ? stdin : std::fopen(path.c_str(), "rb"), close),
      decoder_(std::make_unique<Decoder>(encoding))
{
    struct stat status {
    };
    if (!file_) {
        throw_errno("cannot read", path, errno == ENOENT ? exit_not_found : exit_failed);
    }
    // Another program may have taken the first lines of stdin.
    if (::fstat(::fileno(file_.get()), &status) == 0 && S_ISREG(status.st_mode) &&
        std::ftell(file_.get()) == 0) {
        is_regular_ = true;
        size_ = static_cast<std::uint64_t>(status.st_size);
    }
}

const std::string &TextFile::head()
{
    head_ = next_bytes();
    return head_;
}

std::string TextFile::next_bytes()
{
    return head_.empty() ? read_piece(file_.get(), path_) : std::exchange(head_, "");
}

bool TextFile::more(std::string &text)
{
    if (has_ended_) {
        return false;
    }
    std::string bytes = next_bytes();
    size_t begin = text.size();
    done_ += bytes.size();
    has_ended_ = bytes.empty();
    if (has_ended_) {
        decoder_->finish(text);
    } else {
        decoder_->add(bytes, text);
    }
    size_t end = begin;
    while (skipped_ < skip_ && end < text.size()) {
        size_t line_end = text.find('\n', end);
        skipped_ += line_end != text.npos;
        end = line_end == text.npos ? text.size() : line_end + 1;
    }
    text.erase(begin, end - begin);
    return true;
}

void TextFile::skip_lines(size_t count)
{
    skip_ = count;
}

void TextFile::keep()
{
    if (is_regular_) {
        return;
    }
    File kept(open_temporary(), close);
    for (std::string bytes = next_bytes(); !bytes.empty(); bytes = next_bytes()) {
        size_ += bytes.size();
        if (std::fwrite(bytes.data(), 1, bytes.size(), kept.get()) != bytes.size()) {
            throw_errno("cannot write into", std::filesystem::temp_directory_path());
        }
    }
    if (std::fflush(kept.get()) != 0) {
        throw_errno("cannot write into", std::filesystem::temp_directory_path());
    }
    std::swap(file_, kept);
    rewind();
}

void TextFile::rewind()
{
    std::rewind(file_.get());
    decoder_ = std::make_unique<Decoder>(given_);
    head_.clear();
    skipped_ = 0;
    done_ = 0;
    has_ended_ = false;
}

} // namespace cli
