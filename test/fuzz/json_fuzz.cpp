// JSON for `debros load`: whatever the bytes, objects or a failure; the same objects when
// it comes piece by piece; the values that Jansson reads; and rows that fit their
// columns.
#include "errors.hpp"
#include "load/json_columns.hpp"
#include "target.h"

#include <jansson.h>

#include <cstdlib>
#include <iostream>
#include <memory>

using Objects = std::vector<cli::JsonObject>;
using Json = std::unique_ptr<json_t, void (*)(json_t *)>;

static void check(bool holds, const char *what)
{
    if (!holds) {
        std::cerr << what << std::endl;
        std::abort();
    }
}

static Json parse(const std::string &text)
{
    const size_t flags = JSON_DECODE_ANY | JSON_ALLOW_NUL | JSON_REJECT_DUPLICATES;
    return {json_loadb(text.data(), text.size(), flags, nullptr), json_decref};
}

// Empty: it is refused.
static std::optional<Objects> read(const std::string &text, size_t step, bool is_wrapped)
{
    size_t at = 0;
    auto more = [&](std::string &out) {
        std::string piece = text.substr(at, step);
        at += piece.size();
        out += piece;
        return !piece.empty();
    };
    cli::JsonReader reader(more, is_wrapped, "UTF-16LE");
    Objects objects;
    try {
        for (cli::JsonObject object; reader.next(object);) {
            objects.push_back(object);
        }
    } catch (const cli::Failure &) {
        return std::nullopt;
    } catch (const cli::JsonReader::NotWrapped &) {
        return std::nullopt;
    }
    return objects;
}

static void check_same(const Objects &a, const Objects &b)
{
    check(a.size() == b.size(), "other objects piece by piece");
    for (size_t i = 0; i < a.size(); i++) {
        check(a[i].size() == b[i].size(), "other fields piece by piece");
        for (size_t k = 0; k < a[i].size(); k++) {
            check(a[i][k].name == b[i][k].name && a[i][k].text == b[i][k].text,
                  "another value piece by piece");
        }
    }
}

static void check_like_jansson(const std::string &text,
                               const std::optional<Objects> &ours)
{
    const size_t short_enough = 1000; // to reach no limit of the reader
    Json theirs = parse(text);
    // Jansson overlooks a zero byte after a number.
    if (!json_is_object(theirs.get()) || text.size() > short_enough ||
        text.find('\0') != text.npos) {
        return;
    }
    check(ours && ours->size() == 1, "an object of JSON is refused");
    check(ours->front().size() == json_object_size(theirs.get()), "other fields");
    for (const cli::JsonField &field : ours->front()) {
        Json value =
            field.kind == cli::JsonField::string
                ? Json(json_stringn(field.text.data(), field.text.size()), json_decref)
                : parse(field.text);
        check(json_equal(value.get(), json_object_get(theirs.get(), field.name.c_str())),
              "another value than that of Jansson");
    }
}

static void check_rows(const Objects &objects)
{
    cli::JsonColumns columns;
    std::vector<std::string> notes;
    for (const auto &object : objects) {
        columns.add(object, 1);
    }
    const auto &found = columns.finish({}, notes);
    cli::JsonRow row;
    for (const auto &object : objects) {
        columns.fill(row, object, 1);
        size_t filled = 0;
        for (size_t i = 0; i < row.size(); i++) {
            filled += row[i].has_value();
            debros::Value value = row[i].value_or(nullptr);
            const bool fits[] = {true, value.is<std::int64_t>(),
                                 value.is<std::int64_t>() || value.is<double>(),
                                 value.is<std::string>(), value.is<debros::Blob>()};
            check(value.is_null() || fits[static_cast<size_t>(found[i].type)],
                  "a value of another type than its column");
        }
        check(filled == object.size(), "a field without a column");
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    std::string text(reinterpret_cast<const char *>(data), size);
    (void)cli::looks_like_json(text);
    for (bool is_wrapped : {true, false}) {
        auto objects = read(text, size + 1, is_wrapped),
             again = read(text, 1, is_wrapped);
        check(objects.has_value() == again.has_value(), "another end piece by piece");
        if (!is_wrapped) {
            check_like_jansson(text, objects);
        }
        try {
            if (objects) {
                check_same(*objects, *again);
                check_rows(*objects);
            }
        } catch (const cli::Failure &) {
            continue;
        }
    }
    return 0;
}
