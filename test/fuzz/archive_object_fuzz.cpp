// Names and objects of an archive: what is understood is the same when it is written and
// read again. The archiver also follows the entries of a log object.
#include "archive/key.hpp"
#include "archive/moment.hpp"
#include "archive/tracker.hpp"
#include "target.h"

#include <cstdlib>

using namespace cli::archive;

static void require(bool condition)
{
    if (!condition) {
        std::abort();
    }
}

static void check_name(const std::string &text)
{
    if (auto log = parse_log_name(text)) {
        require(log->text() == text);
    }
    if (auto mark = parse_mark(text)) {
        require(mark->text() == text);
    }
    if (auto object = parse_set_object(text)) {
        const SetName &set = object->set;
        require((object->is_end ? set.end(object->number) : set.part(object->number)) ==
                text);
    }
}

static void check_log(const std::string &plain)
{
    const LogName name{0, 10, 1000, 1000};
    Log log;
    Log again;
    if (!decode_log(log, name, plain)) {
        return;
    }
    require(decode_log(again, name, encode_log(log)) &&
            encode_log(again) == encode_log(log));
    Tracker tracker;
    tracker.rows = log.rows;
    try {
        int64_t time_ms = tracker.take(
            {name.first, name.last, false, name.time_ms, log.entries, {"shop"}}, true);
        require(time_ms <= name.time_ms);
    } catch (const cli::Failure &) {
        return;
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const Key key("key");
    std::string bytes(reinterpret_cast<const char *>(data), size);
    check_name(bytes);
    check_log(bytes);
    if (auto ms = read_moment(bytes, 0)) { // A zone can lead out of the years 0 to 9999.
        require(read_moment(moment_text(*ms), 0).value_or(*ms) == *ms);
    }
    if (Part part; decode_part(part, bytes)) {
        require(encode_part(part) == bytes);
    }
    if (End end, again; decode_end(end, bytes)) {
        require(decode_end(again, encode_end(end)) && again.checksums == end.checksums);
    }
    require(!key.open("place", bytes));
    return 0;
}
