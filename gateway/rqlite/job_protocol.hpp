// A backup or a load runs in a process of its own, because it opens a tenant's file or
// runs a tenant's script with SQLite. So it cannot take the memory or the thread of the
// node. The process is a client with the key of the caller's token:
//
//   debros http-job FOLDER ADDRESS NAMESPACE KEEP_FREE_BYTES WORD...
//
// Its stdin is a socket. It reads one line with the token from it, and stops early when
// the socket ends. At its end it writes "ERROR REASON TEXT" to it. After the error 0,
// TEXT is the number of rows that a script has loaded, or empty.
#pragma once

namespace gateway::rqlite::job
{

constexpr const char *command = "http-job";
// In FOLDER: the input of a load, or the result of a backup.
constexpr const char *file = "body";

// The words
constexpr const char *load = "load"; // without it: a backup
constexpr const char *replace = "replace";
constexpr const char *no_keys = "no_keys";
constexpr const char *sql = "sql";
constexpr const char *vacuum = "vacuum";
constexpr const char *compress = "compress";

} // namespace gateway::rqlite::job
