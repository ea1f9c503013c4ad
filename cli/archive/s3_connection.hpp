// Signed requests to an S3 server, by libcurl.
#pragma once
#include "archive/s3_answer.hpp"
#include "archive/s3_signature.hpp"

#include <atomic>
#include <memory>

namespace cli::archive::s3
{

// It stays open between requests. One thread at a time may use it.
class Connection
{
  public:
    Connection(const Location &at, const std::atomic<bool> &is_cancelled);

    // One attempt. Without a whole answer, it throws Failure.
    Answer send(const Request &request);

  private:
    const Location &at_;
    const std::atomic<bool> &is_cancelled_;
    std::unique_ptr<void, void (*)(void *)> handle_;
};

} // namespace cli::archive::s3
