#include "archive/extracted.hpp"

namespace cli::archive
{
namespace
{

std::string age_text(int64_t ms)
{
    return ms >= 2 * day_ms    ? std::to_string(ms / day_ms) + " days"
           : ms >= 2 * hour_ms ? std::to_string(ms / hour_ms) + " hours"
                               : std::to_string(ms / 1000) + " s";
}

std::string doubt_about(const Extracted &extracted)
{
    if (extracted.unseen_group != 0) {
        return extracted.ns + " was last in group " +
               std::to_string(extracted.unseen_group) +
               ", where no archiver has seen it: it may have changed after " +
               moment_text(extracted.time_ms);
    }
    if (extracted.has_returned) {
        return extracted.ns +
               " came back, but no archiver has copied it since: it may have changed "
               "after " +
               moment_text(extracted.time_ms);
    }
    if (extracted.earlier_end && !extracted.is_before_gap) {
        return extracted.ns +
               " has begun again, as after a drop or the recovery of a group: "
               "if you miss earlier data, use --at " +
               moment_text(*extracted.earlier_end);
    }
    return extracted.is_before_gap
               ? extracted.ns + " has changed after " + moment_text(extracted.time_ms) +
                     ", but the archiver has not stored these pages"
               : "";
}

} // namespace

std::string warning_of(const Extracted &extracted)
{
    std::string text = doubt_about(extracted);
    if (extracted.lacks_end) {
        text += (text.empty() ? "the" : ". The") + (" partitions of " + extracted.ns) +
                " can have writes between this moment and the drop: " +
                (extracted.later_end
                     ? "for them, use --at " + moment_text(*extracted.later_end)
                     : "only a restore without --at can have them");
    }
    if (extracted.mixed_until_ms != 0) {
        text += (text.empty() ? "the" : ". The") + (" copy of " + extracted.ns) +
                " can also have later changes of its partitions, up to " +
                moment_text(extracted.mixed_until_ms);
    }
    if (extracted.may_have_returned) {
        text += (text.empty() ? "the" : ". The") +
                (" archive lacks later changes of _system, so " + extracted.ns) +
                " may have changed after " + moment_text(extracted.time_ms);
    }
    if (extracted.age_ms > 0) {
        text += (text.empty() ? "the" : ". The") + (" newest state of " + extracted.ns) +
                " is " + age_text(extracted.age_ms) +
                " older than the end of the archive: check `debros archive run`";
    }
    return text;
}

} // namespace cli::archive
