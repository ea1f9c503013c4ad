#include "lines.hpp"

#include "files.hpp"

namespace cli
{
namespace
{

constexpr std::size_t chunk = 65536;

} // namespace

Lines::Lines(std::istream &in, std::size_t max) : in_(in), max_(max)
{
}

bool Lines::read_more()
{
    if (!in_) {
        return false;
    }
    std::string piece =
        read_bytes(in_, "the input after line " + std::to_string(number_), chunk);
    bytes_read_ += piece.size();
    text_.erase(0, at_);
    at_ = 0;
    decoder_.add(piece, text_);
    if (!in_) {
        decoder_.finish(text_);
    }
    return true;
}

bool Lines::next(std::string &line)
{
    for (;;) {
        std::size_t searched = at_;
        std::size_t end = 0;
        while ((end = text_.find('\n', searched)) == std::string::npos) {
            std::size_t kept = text_.size() - at_;
            if (kept > max_) {
                throw Failure(exit_limit, "line " + std::to_string(number_ + 1) +
                                              " has more than " + std::to_string(max_) +
                                              " bytes");
            }
            if (!read_more()) {
                end = text_.size();
                break;
            }
            searched = kept;
        }
        if (end == text_.size() && at_ == end) {
            return false;
        }
        line.assign(text_, at_, end - at_);
        at_ = end < text_.size() ? end + 1 : end;
        number_++;
        if (!line.empty() && line.back() == '\r') {
            line.pop_back();
        }
        if (line.find_first_not_of(" \t") != std::string::npos) {
            return true;
        }
    }
}

} // namespace cli
