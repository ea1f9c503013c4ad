// A command of several writes can fail after some of them. The error of the last write
// does not tell that.
#pragma once
#include <exception>
#include <iostream>
#include <string>
#include <utility>

namespace cli
{

// If an exception ends its scope, it prints what the command has done.
class DoneSoFar
{
  public:
    DoneSoFar() = default;
    DoneSoFar(const DoneSoFar &) = delete;
    DoneSoFar &operator=(const DoneSoFar &) = delete;
    ~DoneSoFar()
    {
        if (!text_.empty() && std::uncaught_exceptions() > 0) {
            std::cerr << text_ << " before this error:\n";
        }
    }

    // For example "deleted 1000 keys".
    void set(std::string text)
    {
        text_ = std::move(text);
    }

  private:
    std::string text_;
};

} // namespace cli
