// Keys and values as lines of JSON. Bytes that are not text are written in base64:
//
//   {"key":"users/7","value":"Ada","ttl_ms":60000}
//   {"key":"photo","value_base64":"/9j/4AAQ"}
//
// Operations of a transaction also have a type and its arguments:
//
//   {"op":"cas","key":"users/7","version":"00...","value":"Ada"}
#pragma once
#include <debros/debros.hpp>

#include <string>

namespace cli
{

// enough for a value of 1 MiB in which every byte is escaped
constexpr std::size_t kv_line_max = 16u << 20;

std::string kv_line(const debros::Pair &pair); // including the line end
// Reads a line as a put. Throws UsageError without the line number.
debros::KvOp parse_kv_line(const std::string &line);
// Reads any operation.
debros::KvOp parse_kv_op(const std::string &line);
// What `op` does because its line lacks something, as after an unset variable; or null.
const char *risky_default(const debros::KvOp &op, const std::string &line);

// In the form that hex() writes. Throws UsageError.
std::string parse_version(const std::string &text);

} // namespace cli
