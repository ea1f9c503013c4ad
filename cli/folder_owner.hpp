// Root works on the folder of a service that runs as another user.
#pragma once
#include <ctime>
#include <string>

namespace cli
{

// At its end, the owner of the folder gets what root has written in it meanwhile. It does
// nothing for other users, and follows no link inside the folder.
class OwnerKeeper
{
  public:
    explicit OwnerKeeper(std::string folder);
    ~OwnerKeeper();
    OwnerKeeper(const OwnerKeeper &) = delete;
    OwnerKeeper &operator=(const OwnerKeeper &) = delete;

  private:
    std::string folder_;
    std::time_t since_;
};

} // namespace cli
