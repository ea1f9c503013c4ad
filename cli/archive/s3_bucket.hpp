// A bucket of S3, or of a server that speaks its protocol.
#pragma once
#include "archive/bucket.hpp"
#include "archive/s3_location.hpp"

namespace cli::archive::s3
{

// Throws UsageError if the system lacks libcurl.
std::unique_ptr<Bucket> open(Location at);

} // namespace cli::archive::s3
