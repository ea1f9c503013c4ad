// The names of one list, sorted in little memory. A long list goes to a temporary file.
#pragma once
#include "archive/s3_answer.hpp"
#include "sqlite.hpp"

#include <mutex>

namespace cli::archive::s3
{

// Any number of threads may call at once. Errors are thrown as Failure.
class Listing
{
  public:
    explicit Listing(std::string listed_prefix);

    // In any order, and also twice.
    void add(const std::vector<ListedObject> &objects);
    // The next ones behind `key`, in the order of their bytes. Empty: there are no more.
    std::vector<ListedObject> after(const std::string &key);

    const std::string prefix;

  private:
    std::mutex mutex_;
    Database database_ = Database::temporary();
};

} // namespace cli::archive::s3
