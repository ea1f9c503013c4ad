#include "cluster/members/duplicate_identity.h"

#include "base/clock.h"
#include "crypto/hash.h"

#define RETURNS 3 /* number of signs after which it is certain */
/* Minimum time between two that count, because the last messages of a lost connection
 * arrive within less. */
#define RETURN_MS 500
/* One overwritten address may be a late write of an earlier process. */
#define REPLACED  2
#define FORGET_MS 120000 /* time after the last sign */

static bool is_old(dbr_time at, dbr_time now)
{
    return dbr_time_add(at, FORGET_MS) < now;
}

bool dbr_duplicate_hear(struct dbr_duplicate_heard *heard, uint64_t stream, dbr_time now)
{
    bool returns = stream < heard->stream;
    heard->stream = stream;
    if (!returns || (heard->returns > 0 && dbr_time_add(heard->at, RETURN_MS) > now)) {
        return false;
    }
    bool begins = heard->older != stream || is_old(heard->at, now);
    heard->returns = begins ? 1 : heard->returns + 1;
    heard->older = stream;
    heard->at = now;
    return heard->returns == RETURNS;
}

bool dbr_duplicate_is_heard(const struct dbr_duplicate_heard *heard, dbr_time now)
{
    return heard->returns >= RETURNS && !is_old(heard->at, now);
}

static uint32_t sum_of(const struct dbr_multiaddr *addrs, size_t n)
{
    uint32_t sum = 0;
    for (size_t i = 0; i < n; i++) {
        sum = dbr_crc32c(sum, addrs[i].bytes, addrs[i].len);
    }
    return sum;
}

static bool is_told(const struct dbr_duplicate_listed *listed, uint32_t sum)
{
    for (size_t i = 0; i < listed->n_told && i < DBR_DUPLICATE_TOLD; i++) {
        if (listed->told[i] == sum) {
            return true;
        }
    }
    return false;
}

void dbr_duplicate_tell(struct dbr_duplicate_listed *listed,
                        const struct dbr_multiaddr *addrs, size_t n)
{
    uint32_t sum = sum_of(addrs, n);
    if (!is_told(listed, sum)) {
        listed->told[listed->n_told++ % DBR_DUPLICATE_TOLD] = sum;
    }
}

bool dbr_duplicate_look(struct dbr_duplicate_listed *listed,
                        const struct dbr_multiaddr *addrs, size_t n, dbr_time now)
{
    bool is_ours = is_told(listed, sum_of(addrs, n));
    bool replaced = listed->was_ours && !is_ours && n > 0;
    listed->was_ours = is_ours;
    if (!replaced) {
        return false;
    }
    listed->times = is_old(listed->at, now) ? 1 : listed->times + 1;
    listed->at = now;
    listed->addr = addrs[0];
    return listed->times == REPLACED;
}

bool dbr_duplicate_is_listed(const struct dbr_duplicate_listed *listed, dbr_time now)
{
    return listed->times >= REPLACED && !is_old(listed->at, now);
}
