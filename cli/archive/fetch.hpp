// Reads objects on several threads, and hands them over in their order.
#pragma once
#include <cstddef>
#include <functional>

namespace cli::archive
{

// It runs on the caller's thread. False: the rest is not needed.
using TakeFetched = std::function<bool()>;

// Calls `fetch` for 0 to `count` - 1, and then what it returns. At most `n_threads` are
// in flight or wait for their turn. An error of `fetch` is thrown at its turn.
void fetch_in_order(size_t count, size_t n_threads,
                    const std::function<TakeFetched(size_t)> &fetch);

} // namespace cli::archive
