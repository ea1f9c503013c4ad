// Secrets that people type or paste: join tokens, access codes and keys.
#pragma once
#include <string>

namespace cli
{

// From now on, nothing that is written to std::cerr shows a secret.
void hide_secrets_on_stderr();

// Reads a secret from stdin. It can have several lines, and stdin can stay open.
std::string read_secret();

} // namespace cli
