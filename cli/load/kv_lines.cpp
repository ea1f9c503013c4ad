#include "load/kv_lines.hpp"

#include "byte_text.hpp"
#include "errors.hpp"
#include "output/output.hpp"

#include <jansson.h>

#include <algorithm>
#include <array>
#include <memory>

namespace cli
{
namespace
{

constexpr std::size_t key_max = 1024;
constexpr std::size_t value_max = 1u << 20;

using Json = std::unique_ptr<json_t, void (*)(json_t *)>;

void add_bytes(std::string &out, const char *name, const std::string &bytes)
{
    out += '"';
    out += name;
    out += is_text(bytes) ? "\":" + json_string(bytes)
                          : "_base64\":\"" + base64(bytes) + '"';
}

Json parse(const std::string &line)
{
    json_error_t error;
    Json object(json_loadb(line.data(), line.size(),
                           JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL, &error),
                json_decref);
    if (!object) {
        throw UsageError("it is not JSON: " + std::string(error.text));
    }
    if (!json_is_object(object.get())) {
        throw UsageError("it is not an object such as {\"key\":...,\"value\":...}");
    }
    return object;
}

// The field NAME or NAME_base64.
bool read_bytes(const json_t *object, const std::string &name, std::string &out)
{
    const json_t *text = json_object_get(object, name.c_str());
    const json_t *coded = json_object_get(object, (name + "_base64").c_str());
    const json_t *found = text ? text : coded;
    if (text && coded) {
        throw UsageError("it has both " + name + " and " + name + "_base64");
    }
    if (!found) {
        return false;
    }
    if (!json_is_string(found)) {
        throw UsageError(name + " is not a string");
    }
    std::string_view value(json_string_value(found), json_string_length(found));
    if (text) {
        out = value;
    } else if (!parse_base64(out, value)) {
        throw UsageError(name + "_base64 is not base64");
    }
    return true;
}

std::int64_t read_integer(const json_t *object, const char *name, std::int64_t otherwise,
                          std::int64_t min)
{
    const json_t *found = json_object_get(object, name);
    if (found && (!json_is_integer(found) || json_integer_value(found) < min)) {
        throw UsageError(std::string(name) + " is not an integer" +
                         (min > 0 ? " above 0" : ""));
    }
    return found ? json_integer_value(found) : otherwise;
}

void check_names(json_t *object, bool with_op)
{
    // `kv get` prints a version beside the value.
    static const std::array<const char *, 6> plain = {
        "key", "key_base64", "value", "value_base64", "ttl_ms", "version"};
    static const std::array<const char *, 2> more = {"op", "delta"};
    const char *name = nullptr;
    json_t *value = nullptr;
    json_object_foreach(object, name, value)
    {
        auto is_it = [name](const char *known) { return std::string(known) == name; };
        if (std::none_of(plain.begin(), plain.end(), is_it) &&
            !(with_op && std::any_of(more.begin(), more.end(), is_it))) {
            throw UsageError("unknown field '" + std::string(name) + "'");
        }
    }
}

debros::KvOp read_op(const json_t *object)
{
    debros::KvOp op;
    op.type = DEBROS_KV_PUT;
    if (!read_bytes(object, "key", op.key)) {
        throw UsageError("it has no key");
    }
    if (op.key.empty() || op.key.size() > key_max) {
        throw UsageError("a key has 1 to 1,024 bytes, this one has " +
                         std::to_string(op.key.size()));
    }
    bool has_value = read_bytes(object, "value", op.value);
    if (op.value.size() > value_max) {
        throw UsageError("a value has at most 1,048,576 bytes, this one has " +
                         std::to_string(op.value.size()));
    }
    op.ttl = std::chrono::milliseconds(read_integer(object, "ttl_ms", 0, 1));
    if (op.ttl > hundred_years) {
        throw UsageError("ttl_ms is " + std::to_string(op.ttl.count()) +
                         ": a time to live has at most 100 years");
    }
    if (!has_value && !json_object_get(object, "op")) {
        throw UsageError("it has no value");
    }
    return op;
}

debros_kv_type kv_type_of(const std::string &name)
{
    static const std::array<std::pair<const char *, debros_kv_type>, 8> types = {{
        {"get", DEBROS_KV_GET},
        {"put", DEBROS_KV_PUT},
        {"create", DEBROS_KV_CREATE},
        {"cas", DEBROS_KV_CAS},
        {"delete", DEBROS_KV_DELETE},
        {"add", DEBROS_KV_ADD},
        {"touch", DEBROS_KV_TOUCH},
        {"check", DEBROS_KV_CHECK},
    }};
    for (const auto &type : types) {
        if (name == type.first) {
            return type.second;
        }
    }
    throw UsageError(
        "unknown operation '" + name +
        "': the operations are get, put, create, cas, delete, add, touch and check");
}

} // namespace

std::string kv_line(const debros::Pair &pair)
{
    std::string out = "{";
    add_bytes(out, "key", pair.key);
    out += ',';
    add_bytes(out, "value", pair.value);
    if (pair.ttl.count() != 0) {
        out += ",\"ttl_ms\":" + std::to_string(pair.ttl.count());
    }
    return out + "}\n";
}

debros::KvOp parse_kv_line(const std::string &line)
{
    Json object = parse(line);
    check_names(object.get(), false);
    return read_op(object.get());
}

debros::KvOp parse_kv_op(const std::string &line)
{
    Json object = parse(line);
    check_names(object.get(), true);
    debros::KvOp op = read_op(object.get());
    std::string text;
    if (read_bytes(object.get(), "op", text)) {
        op.type = kv_type_of(text);
    }
    if (read_bytes(object.get(), "version", text)) {
        op.version = parse_version(text);
    }
    op.delta = read_integer(object.get(), "delta", 1, INT64_MIN);
    return op;
}

const char *risky_default(const debros::KvOp &op, const std::string &line)
{
    auto has = [&](const char *name) {
        return json_object_get(parse(line).get(), name) != nullptr;
    };
    switch (op.type) {
    case DEBROS_KV_PUT:
    case DEBROS_KV_CREATE:
    case DEBROS_KV_CAS:
        return op.value.empty() && !has("value") && !has("value_base64")
                   ? "has no value, so it stores an empty one"
                   : nullptr;
    case DEBROS_KV_DELETE:
    case DEBROS_KV_TOUCH:
        return op.version.empty() && has("version")
                   ? "has an empty version, so it has no condition"
                   : nullptr;
    default:
        return nullptr;
    }
}

std::string parse_version(const std::string &text)
{
    static const std::string digits = "0123456789abcdef";
    std::string out;
    if (text.size() % 2 != 0 || text.find_first_not_of(digits) != std::string::npos) {
        throw UsageError("the version '" + text +
                         "' is not valid: use a version from put or get");
    }
    for (std::size_t i = 0; i < text.size(); i += 2) {
        out += static_cast<char>(digits.find(text[i]) << 4 | digits.find(text[i + 1]));
    }
    return out;
}

} // namespace cli
