// A bucket in a folder: each object is a file.
#pragma once
#include "archive/bucket.hpp"

namespace cli::archive
{

std::unique_ptr<Bucket> open_folder_bucket(const std::string &path);

} // namespace cli::archive
