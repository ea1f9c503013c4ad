// Secrets that people type or paste: join tokens, access codes and keys.
#pragma once
#include <string>
#include <vector>

namespace cli
{

// From now on, nothing that is written to std::cerr shows a secret.
void hide_secrets_on_stderr();

// Whether the shell seems to have split a secret into several of these arguments.
bool has_split_secret(const std::vector<std::string> &words);

// Reads a secret from stdin. It can have several lines, and stdin can stay open.
std::string read_secret();

} // namespace cli
