// Lets any thread call a JavaScript function.
#pragma once
#include <napi.h>

#include <functional>
#include <memory>
#include <mutex>
#include <utility>

namespace debros_js
{

// Calls wait until the JavaScript thread has time. They are lost when it has ended.
class AnyThread
{
  public:
    using Call = std::function<void(Napi::Env, Napi::Function)>;

    // At most `limit` calls wait; 0: no limit.
    AnyThread(const Napi::Function &function, const char *name, std::size_t limit)
        : env_(function.Env()),
          function_(Napi::ThreadSafeFunction::New(env_, function, name, limit, 1))
    {
        // When a thread ends, Node.js frees the function before other objects. Its hooks
        // run in reverse order, so this hook runs first.
        napi_add_env_cleanup_hook(env_, end, this);
    }
    // On the JavaScript thread.
    ~AnyThread()
    {
        if (!is_over_) {
            napi_remove_env_cleanup_hook(env_, end, this);
            end(this);
        }
    }
    AnyThread(const AnyThread &) = delete;
    AnyThread &operator=(const AnyThread &) = delete;

    // The process can end while this function exists.
    void unref()
    {
        function_.Unref(env_);
    }
    void ref()
    {
        function_.Ref(env_);
    }
    void call(Call call)
    {
        auto waiting = std::make_unique<Call>(std::move(call));
        std::lock_guard<std::mutex> lock(mutex_);
        if (!is_over_ && function_.NonBlockingCall(waiting.get(), run) == napi_ok) {
            (void)waiting.release();
        }
    }

  private:
    static void end(void *data)
    {
        auto *self = static_cast<AnyThread *>(data);
        std::lock_guard<std::mutex> lock(self->mutex_);
        self->is_over_ = true;
        self->function_.Release();
    }
    static void run(Napi::Env env, Napi::Function function, Call *data)
    {
        std::unique_ptr<Call> call(data);
        if (env != nullptr && !function.IsEmpty()) {
            (*call)(env, function);
        }
    }

    Napi::Env env_;
    Napi::ThreadSafeFunction function_;
    std::mutex mutex_; // protects is_over_ and function_
    bool is_over_ = false;
};

} // namespace debros_js
