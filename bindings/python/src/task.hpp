// An operation that ends by a callback, without the type of its result. There are about
// forty such types, so all that does not need the type is compiled only once.
#pragma once
#include "convert.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <utility>

namespace binding
{

class Task
{
  public:
    using Done = std::function<void(std::shared_ptr<Task>)>;

    virtual ~Task() = default;
    // `done` gets the task back, exactly once, when it has its result.
    static debros::Canceler start(const std::shared_ptr<Task> &task, Done done)
    {
        task->self_ = task;
        task->done_ = std::move(done);
        return task->submit();
    }
    // Makes the value of the result, or throws its error. Needs the interpreter's lock.
    virtual py::object value() = 0;
    // Nobody calls value() any more. What makes the value can own the connection, which
    // must end on a thread with the interpreter's lock.
    virtual void forget() = 0;

  protected:
    [[gnu::noinline]] void finish()
    {
        std::exchange(done_, nullptr)(std::move(self_));
    }

  private:
    virtual debros::Canceler submit() = 0;

    std::shared_ptr<Task> self_; // while it runs
    Done done_;
};

template <typename T, typename Convert> class TaskOf final : public Task
{
  public:
    TaskOf(debros::Operation<T> &&operation, Convert convert)
        : operation_(std::move(operation)), convert_(std::move(convert))
    {
    }
    py::object value() override
    {
        // NOLINTNEXTLINE(bugprone-unchecked-optional-access): value() checks it
        return convert_.value()(std::move(result_.value()));
    }
    void forget() override
    {
        convert_.reset();
    }

  private:
    debros::Canceler submit() override
    {
        return std::move(operation_).then([this](debros::Result<T> &&result) {
            result_.emplace(std::move(result));
            finish();
        });
    }

    debros::Operation<T> operation_;
    std::optional<Convert> convert_;
    std::optional<debros::Result<T>> result_;
};

} // namespace binding
