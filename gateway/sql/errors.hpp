// Errors of the cluster, as the clients of SQLite know them.
#pragma once
#include "gateway/http/refusal.hpp"

namespace gateway::sql
{

// SQLite's extended result code; its low byte is the primary code. A conflict is
// SQLITE_BUSY, a missing role SQLITE_AUTH. 0 if SQLite has no such error, and if the
// write may have been applied.
int sqlite_code(const Error &error);

// The message of the error. One of the cluster begins with the words that SQLite has for
// its code, because many clients show no code.
std::string sqlite_message(const Error &error);

// Such as "SQLITE_CONSTRAINT_UNIQUE". The name of the primary code, if the extended one
// is not known.
const char *sqlite_code_name(int code);

} // namespace gateway::sql
