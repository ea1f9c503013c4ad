/* The two-way algorithm of Crochemore and Perrin. It needs no memory. */
#define _GNU_SOURCE /* memmem */
#include "os/search.h"

#include <stdbool.h>
#include <string.h>

struct suffix {
    size_t start;
    size_t period;
};

/* The last suffix in the order of bytes, or in the reverse order. */
static struct suffix last_suffix(debros_bytes needle, bool is_reversed)
{
    struct suffix best = {0, 1};
    for (size_t rival = 1, same = 0; rival + same < needle.len;) {
        uint8_t ours = needle.data[best.start + same];
        uint8_t theirs = needle.data[rival + same];
        if (ours == theirs && same + 1 < best.period) {
            same++;
            continue;
        }
        if (ours == theirs) {
            rival += best.period;
        } else if ((theirs < ours) != is_reversed) {
            rival += same + 1;
            best.period = rival - best.start;
        } else {
            best = (struct suffix){rival++, 1};
        }
        same = 0;
    }
    return best;
}

const uint8_t *dbr_search_portable(debros_bytes text, debros_bytes needle)
{
    struct suffix up = last_suffix(needle, false);
    struct suffix down = last_suffix(needle, true);
    struct suffix right = up.start > down.start ? up : down;
    size_t cut = right.start;
    bool repeats = memcmp(needle.data, needle.data + right.period, cut) == 0;
    size_t longer = cut > needle.len - cut ? cut : needle.len - cut;
    /* The first `known` bytes match at `at`. */
    for (size_t at = 0, known = 0; at + needle.len <= text.len;) {
        const uint8_t *here = text.data + at;
        size_t i = cut > known ? cut : known;
        while (i < needle.len && here[i] == needle.data[i]) {
            i++;
        }
        if (i < needle.len) {
            at += i - cut + 1;
            known = 0;
        } else if (known >= cut || memcmp(here, needle.data, cut) == 0) {
            return here;
        } else {
            at += repeats ? right.period : longer + 1;
            known = repeats ? needle.len - right.period : 0;
        }
    }
    return NULL;
}

const uint8_t *dbr_search(debros_bytes text, debros_bytes needle)
{
#ifdef DBR_LINUX
    return memmem(text.data, text.len, needle.data, needle.len);
#else
    return dbr_search_portable(text, needle);
#endif
}
