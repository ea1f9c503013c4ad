// Writes the shared structures of Hrana as JSON.
#pragma once
#include "gateway/http/exchange.hpp"
#include "gateway/http/json_writer.hpp"
#include "gateway/sql/text.hpp"

#include <cstdint>
#include <optional>

namespace gateway::hrana
{

// The error of a request or of a step: {"message", "code", "extended_code"}.
// Without `code`, it is that of the error.
void write_error(JsonWriter json, const Error &error, const char *code = nullptr);
// The code for the error of a statement, if its text decides it; else NULL.
const char *code_of(const sql::Text &text, const Error &error);

// The member "cols".
void write_columns(JsonWriter json, const debros_result &result);
void write_row(JsonWriter json, const debros_result &result, std::size_t row);
// The members "affected_row_count" and "last_insert_rowid".
void write_counts(JsonWriter json, std::int64_t rows_affected,
                  std::optional<std::int64_t> last_insert_id);
// Takes the results of debros_sql_describe().
void write_description(JsonWriter json, const debros_result *results);

} // namespace gateway::hrana
