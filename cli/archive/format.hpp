// What objects hold, before compression and encryption: docs/internals/disk-format.md.
#pragma once
#include "archive/names.hpp"

#include <map>
#include <vector>

namespace cli::archive
{

constexpr size_t page_bytes = 4096;
constexpr size_t max_plain_bytes = size_t{15} << 20; // so that each object fits
constexpr size_t max_part_pages = 1024;
constexpr size_t max_object_checksums = size_t{1} << 20;
constexpr size_t max_table_rows = 100000;

// A namespace after the last entry of a log object.
struct Row {
    uint64_t from = 0;      // Replay gets here from each set with at least this index.
    uint64_t changed = 0;   // the number of its last change; 0: none since `from`
    int64_t changed_ms = 0; // the time of that change
    // Not 0: the group serves it no more, and a mark `left` follows. This state is sure
    // only up to this time.
    int64_t until_ms = 0;
    bool has_sum = false;
    uint64_t sum = 0;
    // The index of its newest set, or 0. No change has a number above `set` and below
    // `dirty`, so replay can begin at `dirty`. 0: no change is above `set`.
    uint64_t set = 0;
    uint64_t dirty = 0;

    // Only for the next archiver:
    int64_t dirty_ms = 0;
    uint64_t dirty_bytes = 0;
    uint32_t n_pages = 0;
    uint64_t partial = 0;   // a change that follows `sum`, and lacks its last part
    bool has_moved = false; // It gets a mark `came` when its sum is known.
};
using Table = std::map<std::string, Row>;

// A command of the log. `bytes` is the message `Entry` of sql.proto.
struct Entry {
    uint64_t index = 0;
    std::string bytes;
};

struct Log {
    // Retention may take what only earlier moments need, so they are not offered. That of
    // the newest object of group 0 counts.
    int64_t horizon_ms = 0;
    int64_t head_ms = 0;          // of the last round that has reached the end of the log
    std::vector<uint32_t> groups; // all that have namespaces
    // If set, `rows` has only what differs from the rows of that object: see
    // Store::read_table().
    std::optional<LogName> table_of;
    Table rows;
    std::vector<Entry> entries; // A change can begin and end in different objects.
};

// Some pages of a set, by rising numbers.
struct Part {
    std::vector<uint32_t> numbers;
    std::string pages;

    const uint8_t *page(size_t i) const
    {
        return reinterpret_cast<const uint8_t *>(pages.data()) + i * page_bytes;
    }
};

struct End {
    uint32_t n_pages = 0; // of the database
    uint64_t sum = 0;
    uint32_t n_page_parts =
        0; // Later parts have the checksums that `end` has no room for.
    std::vector<uint32_t> checksums; // of all pages; [0] is that of page 1
};

// The sum of a database with these pages.
uint64_t sum_of(const std::vector<uint32_t> &checksums);
// The checksum at the end of a page. Empty: it is wrong.
std::optional<uint32_t> checksum_of(const uint8_t *page, uint32_t number);

std::string encode_log(const Log &log);
std::string encode_part(const Part &part);
std::string encode_end(const End &end);
// The checksums from number `piece` * max_object_checksums on. `end` has piece 0.
std::string encode_checksums(const End &end, size_t piece);

// False: the bytes are malformed.
bool decode_log(Log &out, const LogName &name, std::string_view plain);
bool decode_part(Part &out, std::string plain); // It checks each page.
bool decode_end(End &out, std::string_view plain);
bool decode_checksums(End &out, std::string_view plain); // It appends the next piece.

} // namespace cli::archive
