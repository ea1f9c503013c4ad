#include "archive/key.hpp"

#include "archive/format.hpp"
#include "byte_text.hpp"
#include "errors.hpp"

#include <algorithm>

#include <zstd.h>

// Only crypto/ calls libsodium.
extern "C" {
#include "crypto/box.h"
#include "crypto/hash.h"
#include "crypto/system.h"
}

namespace cli::archive
{
namespace
{

constexpr int zstd_level = 1;

debros_bytes borrowed(std::string_view text)
{
    return dbr_bytes(text.data(), text.size());
}

std::string keyed_hash(const std::array<uint8_t, 32> &key, std::string_view text)
{
    std::string hash(DBR_SHA256_SIZE, '\0');
    dbr_hmac_sha256(reinterpret_cast<uint8_t *>(hash.data()), borrowed(text), key.data());
    return hash;
}

} // namespace

Key::Key(std::string_view seed)
{
    static const uint8_t salt[DBR_SHA256_SIZE] = "debros archive 1";
    if (dbr_crypto_init() != 0) {
        throw Failure(exit_failed, "cannot initialize libsodium");
    }
    dbr_hkdf2(cipher_.data(), names_.data(), salt, borrowed(seed));
}

Key::~Key()
{
    dbr_wipe(cipher_.data(), cipher_.size());
    dbr_wipe(names_.data(), names_.size());
}

Key Key::load(const std::string &path)
{
    // The text has libp2p's PrivateKey in base64url: 4 bytes, the seed, the public key.
    constexpr size_t prefix = std::string_view("debros-key-").size();
    char text[128] = {};
    debros_detail detail{};
    if (int err = debros_identity_export(path.c_str(), text, &detail)) {
        throw Failure(exit_code(err), std::string("--key: ") + detail.text);
    }
    std::replace(std::begin(text), std::end(text), '-', '+');
    std::replace(std::begin(text), std::end(text), '_', '/');
    std::string message;
    message.reserve(sizeof(text));
    if (!parse_base64(message, std::string_view(text + prefix, (4 + 32) / 3 * 4))) {
        throw Failure(exit_failed, "--key: the library gives the key in an unknown form");
    }
    Key key(std::string_view(message).substr(4));
    dbr_wipe(text, sizeof(text));
    dbr_wipe(message.data(), message.size());
    return key;
}

std::string Key::id() const
{
    return hex(keyed_hash(names_, "id").substr(0, 16));
}

uint64_t Key::state_of(uint64_t sum) const
{
    uint64_t state = 0;
    for (char byte : keyed_hash(names_, std::to_string(sum)).substr(0, 8)) {
        state = state << 8 | static_cast<uint8_t>(byte);
    }
    return state | 1;
}

std::string Key::seal(std::string_view place, std::string_view plain) const
{
    size_t room = ZSTD_compressBound(plain.size());
    std::string sealed(DBR_BOX_NONCE_SIZE + room + DBR_BOX_TAG_SIZE, '\0');
    auto *nonce = reinterpret_cast<uint8_t *>(sealed.data());
    uint8_t *body = nonce + DBR_BOX_NONCE_SIZE;
    size_t size = ZSTD_compress(body, room, plain.data(), plain.size(), zstd_level);
    if (ZSTD_isError(size) != 0) {
        throw Failure(exit_failed, std::string("cannot compress an object: ") +
                                       ZSTD_getErrorName(size));
    }
    dbr_rng rng{};
    dbr_rng_system(&rng);
    dbr_rng_fill(&rng, nonce, DBR_BOX_NONCE_SIZE);
    dbr_box_encrypt(body, dbr_bytes(body, size), borrowed(place), nonce, cipher_.data());
    sealed.resize(DBR_BOX_NONCE_SIZE + size + DBR_BOX_TAG_SIZE);
    return sealed;
}

std::optional<std::string> Key::open(std::string_view place, std::string sealed) const
{
    if (sealed.size() < DBR_BOX_NONCE_SIZE + DBR_BOX_TAG_SIZE) {
        return std::nullopt;
    }
    auto *nonce = reinterpret_cast<uint8_t *>(sealed.data());
    uint8_t *body = nonce + DBR_BOX_NONCE_SIZE;
    size_t size = sealed.size() - DBR_BOX_NONCE_SIZE - DBR_BOX_TAG_SIZE;
    if (!dbr_box_decrypt(body, dbr_bytes(body, size + DBR_BOX_TAG_SIZE), borrowed(place),
                         nonce, cipher_.data())) {
        return std::nullopt;
    }
    auto plain_size = ZSTD_getFrameContentSize(body, size); // Its errors are huge.
    if (plain_size > max_plain_bytes) {
        return std::nullopt;
    }
    std::string plain(plain_size, '\0');
    if (ZSTD_decompress(plain.data(), plain.size(), body, size) != plain_size) {
        return std::nullopt;
    }
    return plain;
}

} // namespace cli::archive
