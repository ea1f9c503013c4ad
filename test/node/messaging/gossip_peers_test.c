#include "messaging/gossip_peers.h"

#include "frame/request.h"
#include "test.h"

static void the_list_crosses_the_wire(void **state)
{
    (void)state;
    const debros_gossip_peer peers[] = {{"a", "", 1, 2, 3, 4}, {"b", "go", 5, 600, 7, 8}};
    const struct dbr_request sent = {.gossip_peers = peers, .n_gossip_peers = 2};
    struct dbr_request got = {0};
    struct dbr_buf out = {0};
    dbr_arena_init(&got.arena, 0);
    dbr_gossip_peers_encode(&out, &sent);
    for (size_t len = 1; len <= out.len; len++) {
        assert_int_equal(dbr_gossip_peers_decode(&got, dbr_bytes(out.data, len), NULL),
                         len < out.len ? DEBROS_EPROTO : 0);
    }
    assert_int_equal(got.n_gossip_peers, 2);
    assert_string_equal(got.gossip_peers[1].agent, "go");
    assert_int_equal(got.gossip_peers[1].accepted, 600);
    assert_int_equal(got.gossip_peers[1].dropped, 8);
    dbr_arena_finish(&got.arena);
    dbr_buf_finish(&out);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_list_crosses_the_wire),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
