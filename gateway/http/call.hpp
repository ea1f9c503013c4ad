// One request to the library, with a function that gets its result.
#pragma once
#include "gateway/http/context.hpp"
#include "gateway/http/refusal.hpp"

#include <debros.h>

#include <functional>
#include <memory>
#include <utility>

namespace gateway
{

// `Req` is a request struct of debros.h, such as debros_sql.
template <typename Req> struct CallOf {
    using Callback = void (*)(Req *, int);
    // A function of debros.h, or a lambda that adds arguments to one.
    using Submit = std::function<int(debros_node *, Req *, Callback)>;
    // The results in the request are valid until it returns.
    using Done = std::function<void(const Req &, const Error &)>;
};

// What a call needs, whatever its request is. It frees itself when it is complete.
class Call
{
  public:
    explicit Call(Context &context);
    virtual ~Call();
    Call(const Call &) = delete;
    Call &operator=(const Call &) = delete;

    // Its `done` still runs: with ECANCELED, or with the result if that came first.
    void cancel();

  protected:
    virtual debros_req &base() = 0;
    virtual void finish(const Error &error) = 0;
    void note_submit(int status);
    void complete(int status);

  private:
    void complete(const Error &error);

    Context &context_;
    bool is_submitted_ = false;
};

template <typename Req> class TypedCall final : public Call
{
  public:
    TypedCall(Context &context, const Req &req, typename CallOf<Req>::Done done)
        : Call(context), req_(req), done_(std::move(done))
    {
    }
    void submit(debros_node *node, const typename CallOf<Req>::Submit &submit)
    {
        req_.base.data = this;
        note_submit(submit(node, &req_, [](Req *req, int status) {
            static_cast<TypedCall *>(req->base.data)->complete(status);
        }));
    }

  private:
    debros_req &base() override
    {
        return req_.base;
    }
    void finish(const Error &error) override
    {
        done_(req_, error);
    }

    Req req_;
    typename CallOf<Req>::Done done_;
};

// Submits a copy of `req`. `done` runs exactly once, in a later turn, also if the library
// refuses the request. It must own what the request points to. The result is valid until
// `done` has run. Use Exchange::call() for the work of an HTTP request.
template <typename Req>
Call *call(Context &context, debros_node *node,
           const typename CallOf<Req>::Submit &submit, const Req &req,
           typename CallOf<Req>::Done done)
{
    auto *made = new TypedCall<Req>(context, req, std::move(done));
    made->submit(node, submit);
    return made;
}

} // namespace gateway
