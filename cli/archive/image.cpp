#include "archive/image.hpp"

#include "files.hpp"

#include <cerrno>
#include <utility>

#include <fcntl.h>
#include <unistd.h>

extern "C" {
#include "files/calls_posix.h"
#include "vfs/page.h"
}

namespace cli::archive
{
namespace
{

// Linux caches a large write as one folio, and ext4 walks all of it for each later write
// of a page.
constexpr size_t max_write_pages = 16;

template <class Call, class Byte>
bool transfer_all(Call call, int fd, Byte *bytes, size_t size, uint64_t at)
{
    for (size_t done = 0; done < size;) {
        ssize_t n = call(fd, bytes + done, size - done, static_cast<off_t>(at + done));
        if (n > 0) {
            done += static_cast<size_t>(n);
        } else if (n == 0 || errno != EINTR) {
            errno = n == 0 ? EIO : errno;
            return false;
        }
    }
    return true;
}

uint64_t place_of_page(uint32_t number)
{
    return uint64_t{number - 1} * page_bytes;
}

} // namespace

// ---- WorkFile ------------------------------------------------------------------------

WorkFile::WorkFile(std::string path, bool is_new)
    : path_(std::move(path)),
      fd_(::open(path_.c_str(), O_RDWR | O_CLOEXEC | (is_new ? O_CREAT | O_TRUNC : 0),
                 0600))
{
    require(fd_ >= 0);
}

WorkFile::~WorkFile()
{
    ::close(fd_);
}

bool WorkFile::try_read(void *out, size_t size, uint64_t at) const
{
    return transfer_all(::pread, fd_, static_cast<char *>(out), size, at);
}

bool WorkFile::try_write(const void *data, size_t size, uint64_t at) const
{
    return transfer_all(::pwrite, fd_, static_cast<const char *>(data), size, at);
}

void WorkFile::require(bool has_worked) const
{
    if (!has_worked) {
        throw_errno("cannot write", path_);
    }
}

void WorkFile::resize(uint64_t size) const
{
    require(::ftruncate(fd_, static_cast<off_t>(size)) == 0);
}

void WorkFile::sync() const
{
    errno = dbr_posix_sync(fd_);
    require(errno == 0);
}

// ---- SetCheck ------------------------------------------------------------------------

void SetCheck::begin(const End &end)
{
    checksums_.resize(end.n_pages);
}

bool SetCheck::add(const Part &part)
{
    for (size_t i = 0; i < part.numbers.size(); i++) {
        if (part.numbers[i] - 1 >= checksums_.size()) {
            return false;
        }
        checksums_[part.numbers[i] - 1] = dbr_page_stored_checksum(part.page(i));
    }
    return true;
}

bool SetCheck::has_reached(const End &end) const
{
    return checksums_ == end.checksums;
}

// ---- Image ---------------------------------------------------------------------------

Image::Image(const std::string &path) : file_(path, true)
{
    state_.data = &file_;
    state_.read = [](void *file, uint32_t number, uint8_t *page) -> int {
        auto *from = static_cast<WorkFile *>(file);
        return from->try_read(page, page_bytes, place_of_page(number)) ? 0 : DEBROS_EIO;
    };
    state_.write = [](void *file, uint32_t number, const uint8_t *page) -> int {
        auto *to = static_cast<WorkFile *>(file);
        return to->try_write(page, page_bytes, place_of_page(number)) ? 0 : DEBROS_EIO;
    };
}

void Image::add(const Part &part)
{
    const std::vector<uint32_t> &numbers = part.numbers;
    for (size_t first = 0, end = 1; first < numbers.size(); first = end++) {
        while (end < numbers.size() && end - first < max_write_pages &&
               numbers[end] == numbers[end - 1] + 1) {
            end++;
        }
        file_.require(file_.try_write(part.page(first), (end - first) * page_bytes,
                                      place_of_page(numbers[first])));
    }
}

void Image::end_set(const End &end)
{
    state_.n_pages = end.n_pages;
    state_.sum = end.sum;
}

void Image::finish()
{
    file_.resize(uint64_t{state_.n_pages} * page_bytes);
}

Image::Outcome Image::apply(const dbr_replay_part &part)
{
    if (part.is_first && part.is_image && part.sum_replaced == 0) {
        return gap; // It erases the file, also after a move.
    }
    int err = dbr_replay_apply(&state_, &part);
    file_.require(err != DEBROS_EIO);
    return err == 0 ? applied : err == DEBROS_ESTATE ? gap : wrong;
}

void Image::hold(const dbr_replay_part &part)
{
    if (!spool_) {
        spool_.emplace(file_.path() + ".parts", true);
        ::unlink(spool_->path().c_str());
    }
    spool_->require(spool_->try_write(part.changes.data, part.changes.len, spooled_));
    spooled_ += part.changes.len;
    held_.push_back(part);
}

Image::Outcome Image::apply_held()
{
    std::vector<uint8_t> changes;
    Outcome outcome = applied;
    uint64_t at = 0;
    for (size_t i = 0; spool_ && outcome == applied && i < held_.size(); i++) {
        changes.resize(held_[i].changes.len);
        spool_->require(spool_->try_read(changes.data(), changes.size(), at));
        at += changes.size();
        held_[i].changes.data = changes.data();
        outcome = apply(held_[i]);
    }
    held_.clear();
    return outcome;
}

Image::Outcome Image::take(const dbr_replay_part &part)
{
    if (part.is_first) {
        held_.clear();
        spooled_ = 0;
    }
    if (!part.is_last) {
        hold(part);
        return waiting;
    }
    Outcome outcome = apply_held();
    return outcome == applied ? apply(part) : outcome;
}

} // namespace cli::archive
