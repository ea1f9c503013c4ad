#include "archive/format.hpp"

#include <algorithm>

#include "pages/replay.h" // The archive has the pages of a node, with their checksums.
extern "C" {
#include "base/reader.h"
}

namespace cli::archive
{
namespace
{

static_assert(page_bytes == DBR_REPLAY_PAGE);
constexpr size_t max_log_groups = 65536;
constexpr size_t max_log_entries = size_t{1} << 20;

void put_varint(std::string &out, uint64_t value)
{
    for (; value >= 0x80; value >>= 7) {
        out += static_cast<char>(value | 0x80);
    }
    out += static_cast<char>(value);
}

void put_le32(std::string &out, uint32_t value)
{
    for (int shift = 0; shift < 32; shift += 8) {
        out += static_cast<char>(value >> shift);
    }
}

void put_text(std::string &out, std::string_view text)
{
    put_varint(out, text.size());
    out += text;
}

struct FieldReader : dbr_reader {
    explicit FieldReader(std::string_view plain) : dbr_reader{}
    {
        dbr_reader_init(this, dbr_bytes(plain.data(), plain.size()));
    }
    void need(bool condition)
    {
        if (!condition) {
            dbr_reader_fail(this);
        }
    }
    uint64_t number(uint64_t max = UINT64_MAX)
    {
        uint64_t value = dbr_reader_varint(this);
        need(value <= max);
        return bad ? 0 : value;
    }
    uint32_t small()
    {
        return static_cast<uint32_t>(number(UINT32_MAX));
    }
    int64_t time()
    {
        return static_cast<int64_t>(number(max_time_ms));
    }
    std::string_view bytes(size_t size)
    {
        debros_bytes taken = dbr_reader_bytes(this, size);
        return {reinterpret_cast<const char *>(taken.data), taken.len};
    }
    std::string_view text()
    {
        return bytes(number(max_plain_bytes));
    }
    size_t left() const
    {
        return dbr_reader_left(this);
    }
};

void put_row(std::string &out, const Row &row)
{
    put_varint(out, (row.has_sum ? 1 : 0) | (row.has_moved ? 2 : 0));
    for (uint64_t value : {row.sum, row.from, row.changed, row.set, row.dirty,
                           row.partial, row.dirty_bytes, uint64_t{row.n_pages}}) {
        put_varint(out, value);
    }
    for (int64_t time_ms : {row.changed_ms, row.until_ms, row.dirty_ms}) {
        put_varint(out, time_ms);
    }
}

Row take_row(FieldReader &in)
{
    Row row;
    uint64_t flags = in.number(3);
    row.has_sum = (flags & 1) != 0;
    row.has_moved = (flags & 2) != 0;
    row.sum = in.number();
    for (uint64_t *index :
         {&row.from, &row.changed, &row.set, &row.dirty, &row.partial}) {
        *index = in.number(max_index);
    }
    row.dirty_bytes = in.number();
    row.n_pages = in.small();
    for (int64_t *time_ms : {&row.changed_ms, &row.until_ms, &row.dirty_ms}) {
        *time_ms = in.time();
    }
    return row;
}

} // namespace

uint64_t sum_of(const std::vector<uint32_t> &checksums)
{
    uint64_t sum = 0;
    uint32_t number = 0;
    for (uint32_t checksum : checksums) {
        sum += dbr_replay_sum_of(++number, checksum);
    }
    return sum;
}

std::optional<uint32_t> checksum_of(const uint8_t *page, uint32_t number)
{
    uint32_t checksum = 0;
    if (!dbr_replay_checksum(&checksum, number, page)) {
        return std::nullopt;
    }
    return checksum;
}

std::string encode_log(const Log &log)
{
    std::string out;
    put_varint(out, log.horizon_ms);
    put_varint(out, log.head_ms);
    put_varint(out, log.groups.size());
    for (uint32_t group : log.groups) {
        put_varint(out, group);
    }
    put_text(out, log.table_of ? log.table_of->text() : "");
    put_varint(out, log.rows.size());
    for (const auto &[ns, row] : log.rows) {
        put_text(out, ns);
        put_row(out, row);
    }
    put_varint(out, log.entries.size());
    size_t size = out.size();
    for (const Entry &entry : log.entries) {
        size += entry.bytes.size() + 2 * DBR_UVARINT_MAX_SIZE;
    }
    out.reserve(size);
    uint64_t before = 0;
    for (const Entry &entry : log.entries) {
        put_varint(out, entry.index - before);
        put_text(out, entry.bytes);
        before = entry.index;
    }
    return out;
}

bool decode_log(Log &out, const LogName &name, std::string_view plain)
{
    FieldReader in(plain);
    out = {};
    out.horizon_ms = in.time();
    out.head_ms = in.time();
    for (size_t n = in.number(max_log_groups); n > 0 && !in.bad; n--) {
        out.groups.push_back(in.small());
    }
    if (std::string_view other = in.text(); !other.empty()) {
        out.table_of = parse_log_name(other);
        in.need(out.table_of && out.table_of->group == name.group &&
                out.table_of->last < name.first);
    }
    for (size_t n = in.number(max_table_rows); n > 0 && !in.bad; n--) {
        std::string_view ns = in.text();
        in.need(is_namespace(ns) && (out.rows.empty() || out.rows.rbegin()->first < ns));
        out.rows.emplace_hint(out.rows.end(), ns, take_row(in));
    }
    uint64_t index = 0;
    for (size_t n = in.number(max_log_entries); n > 0 && !in.bad; n--) {
        uint64_t step = in.number(name.last - index);
        index += step;
        in.need(step > 0 && index >= name.first);
        out.entries.push_back({index, std::string(in.text())});
    }
    return !in.bad && in.left() == 0;
}

std::string encode_part(const Part &part)
{
    std::string out;
    out.reserve(part.pages.size() + 4 * part.numbers.size());
    out += part.pages;
    for (uint32_t number : part.numbers) {
        put_le32(out, number);
    }
    return out;
}

bool decode_part(Part &out, std::string plain)
{
    size_t count = plain.size() / (page_bytes + 4);
    out = {{}, std::move(plain)};
    FieldReader in(out.pages);
    in.need(count > 0 && count <= max_part_pages);
    in.bytes(count * page_bytes);
    for (size_t i = 0; i < count && !in.bad; i++) {
        uint32_t number = dbr_reader_le32(&in);
        in.need(number > (i == 0 ? 0 : out.numbers.back()) &&
                checksum_of(out.page(i), number));
        out.numbers.push_back(number);
    }
    bool is_good = !in.bad && in.left() == 0;
    out.pages.resize(count * page_bytes);
    return is_good;
}

std::string encode_checksums(const End &end, size_t piece)
{
    std::string out;
    size_t stop = std::min(end.checksums.size(), (piece + 1) * max_object_checksums);
    for (size_t i = piece * max_object_checksums; i < stop; i++) {
        put_le32(out, end.checksums[i]);
    }
    return out;
}

bool decode_checksums(End &out, std::string_view plain)
{
    FieldReader in(plain);
    in.need(plain.size() == 4 * std::min<size_t>(out.n_pages - out.checksums.size(),
                                                 max_object_checksums));
    while (in.left() > 0) {
        out.checksums.push_back(dbr_reader_le32(&in));
    }
    return !in.bad;
}

std::string encode_end(const End &end)
{
    std::string out;
    put_varint(out, end.n_pages);
    put_varint(out, end.sum);
    put_varint(out, end.n_page_parts);
    return out + encode_checksums(end, 0);
}

bool decode_end(End &out, std::string_view plain)
{
    FieldReader in(plain);
    out = {in.small(), in.number(), in.small(), {}};
    in.need(out.n_page_parts <= out.n_pages);
    return !in.bad && decode_checksums(out, in.bytes(in.left()));
}

} // namespace cli::archive
