#include "gateway/http/call.hpp"

namespace gateway
{
namespace
{

Error error_in(const debros_req &req, int status)
{
    if (status == 0) {
        return {};
    }
    const char *text = req.detail != nullptr ? req.detail : debros_strerror(status);
    return {status, debros_reason(&req), text};
}

} // namespace

Call::Call(Context &context) : context_(context)
{
    context_.n_pending++;
}

Call::~Call()
{
    context_.n_pending--;
}

void Call::cancel()
{
    if (is_submitted_) {
        debros_cancel(context_.node, &base());
    }
}

void Call::note_submit(int status)
{
    is_submitted_ = status == 0;
    if (!is_submitted_) {
        context_.loop.post([this, error = error_in(base(), status)] { complete(error); });
    }
}

void Call::complete(int status)
{
    complete(error_in(base(), status));
}

void Call::complete(const Error &error)
{
    std::unique_ptr<Call> owned(this);
    is_submitted_ = false;
    try {
        finish(error);
    } catch (const std::exception &exception) { // it must not pass through the library
        context_.log(DEBROS_LOG_ERROR, exception.what());
    }
}

} // namespace gateway
