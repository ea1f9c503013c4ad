#include "membership/hubs.h"

#include "test.h"

#define HUBS 8

static struct dbr_member hubs[HUBS];

static struct dbr_peer_id peer(int number)
{
    const uint8_t key[DBR_PUBLIC_KEY_SIZE] = {(uint8_t)number, (uint8_t)(number >> 8)};
    struct dbr_peer_id id;
    dbr_peer_id_from_key(&id, key);
    return id;
}

static void leaves_spread_evenly_and_try_every_hub(void **state)
{
    (void)state;
    int leaves[HUBS] = {0};
    for (int i = 0; i < HUBS; i++) {
        hubs[i].peer = peer(i);
    }
    for (int i = 0; i < 100 * HUBS; i++) {
        const struct dbr_peer_id leaf = peer(HUBS + i);
        size_t hub = dbr_hubs_next(hubs, HUBS, &leaf, &(struct dbr_peer_id){0});
        unsigned tried = 0;
        leaves[hub]++;
        for (int k = 0; k < HUBS; k++) {
            hub = dbr_hubs_next(hubs, HUBS, &leaf, &hubs[hub].peer);
            tried |= 1u << hub;
        }
        assert_int_equal(tried, (1u << HUBS) - 1);
    }
    for (int i = 0; i < HUBS; i++) {
        assert_in_range(leaves[i], 70, 130);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(leaves_spread_evenly_and_try_every_hub),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
