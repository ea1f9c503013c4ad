// Calls a JavaScript function when a socket has become readable. On Windows, Node.js
// cannot watch a socket that it has not opened itself.
#pragma once
#include <debros/debros.hpp>
#include <napi.h>
#define WIN32_LEAN_AND_MEAN
#include <winsock2.h>

#include <array>
#include <memory>
#include <string>

#include "any_thread.hpp"

namespace debros_js
{

// The system's thread pool waits for the socket, which must outlive this object.
class Waker
{
  public:
    Waker(int socket, const Napi::Function &wake)
        : socket_(static_cast<SOCKET>(socket)), wake_(wake, "debros answers", 1),
          event_(CreateEventW(nullptr, FALSE, FALSE, nullptr), CloseHandle)
    {
        if (!event_ || WSAEventSelect(socket_, event_.get(), FD_READ) != 0 ||
            !RegisterWaitForSingleObject(&wait_, event_.get(), on_readable, this,
                                         INFINITE, WT_EXECUTEINWAITTHREAD)) {
            auto number = std::to_string(GetLastError());
            throw debros::Error(DEBROS_ENOMEM, "Windows cannot watch a socket (error " +
                                                   number + "): close other connections");
        }
    }
    ~Waker()
    {
        (void)UnregisterWaitEx(wait_, INVALID_HANDLE_VALUE); // waits for on_readable()
        (void)WSAEventSelect(socket_, nullptr, 0);
    }
    Waker(const Waker &) = delete;
    Waker &operator=(const Waker &) = delete;

    void keep_process(bool is_kept)
    {
        is_kept ? wake_.ref() : wake_.unref();
    }
    // After this, the next byte wakes again.
    void rearm()
    {
        WSANETWORKEVENTS events;
        (void)WSAEnumNetworkEvents(socket_, nullptr, &events);
        std::array<char, 16> bytes;
        (void)recv(socket_, bytes.data(), bytes.size(), 0);
    }

  private:
    static void CALLBACK on_readable(void *data, BOOLEAN /*has_timed_out*/)
    {
        auto *self = static_cast<Waker *>(data);
        // If a call waits already, it stands for this one too.
        self->wake_.call([](Napi::Env, const Napi::Function &wake) { wake.Call({}); });
    }

    SOCKET socket_;
    AnyThread wake_;
    std::unique_ptr<void, decltype(&CloseHandle)> event_;
    HANDLE wait_ = nullptr;
};

} // namespace debros_js
