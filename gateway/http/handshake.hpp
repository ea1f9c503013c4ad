// Lets a connection sleep while its TLS handshake waits for the client. With epoll,
// libmicrohttpd (0.9.75 to 1.0.1) takes it for ready all that time, and spins.
#pragma once
#include "gateway/http/connection.hpp"

#include <microhttpd.h>

namespace gateway
{

class Handshake
{
  public:
    // `resumed` says that the next MHD_run() continues it.
    Handshake(Loop &loop, MHD_Connection *http, Connection &connection, Task resumed);

    // Call it after that MHD_run(), and after the first one.
    void suspend_unless_complete();
    void resume();

  private:
    MHD_Connection *http_;
    Connection &connection_;
    Task resumed_;
    Timer timeout_; // libmicrohttpd has none for a suspended connection
    bool is_suspended_ = false;
};

} // namespace gateway
