// The key of an archive, and the envelope of its objects: zstd, then XChaCha20-Poly1305.
#pragma once
#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace cli::archive
{

// Any number of threads may use it.
class Key
{
  public:
    explicit Key(std::string_view seed);
    // From a file of `debros identity new`. Throws Failure.
    static Key load(const std::string &path);
    Key(const Key &) = default;
    Key &operator=(const Key &) = default;
    ~Key();

    std::string id() const; // 32 hex digits; no secret
    // Stands for the sum of a database in a name. It is never 0.
    uint64_t state_of(uint64_t sum) const;

    // `place` is the cluster id and the name of the object.
    std::string seal(std::string_view place, std::string_view plain) const;
    // Empty: it is damaged, or of another place or key.
    std::optional<std::string> open(std::string_view place, std::string sealed) const;

  private:
    std::array<uint8_t, 32> cipher_{};
    std::array<uint8_t, 32> names_{};
};

} // namespace cli::archive
