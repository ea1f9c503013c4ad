#include "membership/hubs.h"

#include "base/reader.h"
#include "crypto/hash.h"
#include "discovery/discovery.h"
#include "frame/frame.h"
#include "membership/membership.h"

static bool is_member(const struct dbr_core *core, size_t i)
{
    const struct dbr_members *members = &core->membership->members;
    return i < members->n && !members->items[i].is_client;
}

size_t dbr_hubs_count(const struct dbr_core *core)
{
    size_t n = 0;
    while (n < core->discovery->limits.mesh && is_member(core, n)) {
        n++;
    }
    return n;
}

bool dbr_hubs_have_leaves(const struct dbr_core *core)
{
    return is_member(core, core->discovery->limits.mesh);
}

bool dbr_hubs_is_leaf(const struct dbr_core *core, const struct dbr_peer_id *member)
{
    const struct dbr_members hubs = {.items = core->membership->members.items,
                                     .n = dbr_hubs_count(core)};
    return hubs.n > 0 && hubs.n == core->discovery->limits.mesh &&
           dbr_members_find(&hubs, member) == NULL;
}

static uint64_t rank(const struct dbr_peer_id *leaf, const struct dbr_peer_id *hub)
{
    uint8_t hash[DBR_SHA256_SIZE];
    struct dbr_reader reader;
    dbr_sha256_two(hash, dbr_bytes(leaf->bytes, leaf->len),
                   dbr_bytes(hub->bytes, hub->len));
    dbr_reader_init(&reader, dbr_bytes(hash, sizeof(hash)));
    return dbr_reader_le64(&reader);
}

size_t dbr_hubs_next(const struct dbr_member *hubs, size_t n,
                     const struct dbr_peer_id *leaf, const struct dbr_peer_id *last)
{
    uint64_t from = rank(leaf, last) + 1;
    uint64_t least = UINT64_MAX;
    size_t best = 0;
    for (size_t i = 0; i < n; i++) {
        uint64_t distance = rank(leaf, &hubs[i].peer) - from; /* wraps around */
        if (distance < least) {
            least = distance;
            best = i;
        }
    }
    return best;
}
