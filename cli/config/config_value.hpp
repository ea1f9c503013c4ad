// Checks the values of a configuration: their types and ranges.
#pragma once
#include "config/config_keys.hpp"

#include <chrono>
#include <string>
#include <vector>

namespace cli
{

// Converts a value to the form that the program prints: "true" for yes, On and 1,
// "67108864" for 64MiB. An invalid value stays unchanged.
std::string plain_value(const Setting &setting, const std::string &text);

// "": the text is a valid value of this setting; otherwise the error, which contains the
// value. For lists: checks one item. The value must have been converted by plain_value().
std::string value_error(const Setting &setting, const std::string &text);

// An address with QUIC, or with a protocol on top of it.
bool is_quic(const std::string &multiaddr);
// Why a node cannot listen on such an address, which is one of `n_items`; empty: it can.
// This is no error, because earlier versions have started with any such address.
std::string why_skipped(const Setting &setting, const std::string &multiaddr,
                        std::size_t n_items);
// A peer id that the original program's sample file has as an example.
bool is_placeholder(const std::string &multiaddr);

// Reads "67108864" or "64MiB". False: the text is not a size.
bool read_size(const std::string &text, std::uint64_t &bytes);

// For values that value_error() has accepted.
std::uint64_t number_of(const std::string &text);
std::chrono::milliseconds duration_of(const std::string &text);

} // namespace cli
