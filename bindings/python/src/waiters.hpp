// The futures of all tasks that wait for one feed. The GIL is held in all of this.
#pragma once
#include "connection.hpp"

#include <utility>
#include <vector>

namespace binding
{

class Waiters
{
  public:
    // It also forgets those who have given up.
    void add(py::object future)
    {
        for (py::object &other : std::exchange(futures_, {})) {
            if (!other.attr("done")().cast<bool>()) {
                futures_.push_back(std::move(other));
            }
        }
        futures_.push_back(std::move(future));
    }
    void wake()
    {
        for (const py::object &future : std::exchange(futures_, {})) {
            Connection::set_result(future, py::none());
        }
    }

  private:
    std::vector<py::object> futures_;
};

} // namespace binding
