#include "fixture.h"

#include "consensus/log_op.h"
#include "core/parts.h"
#include "dht/dht.h"
#include "discovery/dht_part.h"
#include "frame/frame.h"
#include "swarm/internal.h"

static struct fixture f;

static void members_are_in_each_others_tables(void **state)
{
    (void)state;
    fixture_up(&f, 5); /* more than a table of strangers takes of one network */
    sim_step_until(&f.world, f.world.now + 5000);
    for (int i = 0; i < 5; i++) {
        struct dbr_core *core = f.world.nodes[i].core;
        assert_int_equal(dbr_dht_table(core->dht->link->dht)->n, 4);
        assert_true(dbr_dht_counts(core->dht->link->dht)->served > 0);
        assert_int_equal(dbr_dht_counts(core->dht->link->dht)->bad, 0);
    }
    assert_null(f.world.nodes[f.client].core->dht->link);
    fixture_down(&f);
}

static void only_members_offer_the_protocol(void **state)
{
    (void)state;
    fixture_up(&f, 2);
    struct dbr_core *core = f.world.nodes[0].core;
    for (int i = 1; i <= f.client; i++) {
        struct dbr_peer_info info;
        bool listed = false;
        assert_true(dbr_swarm_peer_info(core->swarm, &f.world.nodes[i].id, &info));
        for (size_t p = 0; p < info.n_protocols; p++) {
            listed = listed || strcmp(info.protocols[p], DBR_DHT_PROTOCOL) == 0;
        }
        assert_true(listed == (i != f.client));
    }
    fixture_down(&f);
}

/* A network of its own may have its own table, whoever may use it. */
static void the_protocol_is_the_configs(void **state)
{
    (void)state;
    struct dbr_log_state log = {.first_index = 1};
    struct dbr_rng rng;
    struct dbr_keypair key;
    dbr_rng_seed(&rng, 1);
    dbr_keypair_generate(&key, &rng);
    for (int open = 0; open <= 1; open++) {
        struct dbr_core_config config = {.mode = DBR_CORE_MEMBER,
                                         .identity = &key,
                                         .open = open,
                                         .dht_protocol = "/ipfs/kad/1.0.0",
                                         .log_state = &log};
        struct dbr_core *core;
        debros_detail detail = {{0}};
        int err = dbr_core_create(&core, &config, &rng, 1, 1, &detail);
        assert_int_equal(err, 0);
        const struct dbr_swarm_protocol *dht = &core->swarm->protocols[DBR_PROTOCOL_DHT];
        assert_string_equal(dht->id, "/ipfs/kad/1.0.0");
        assert_int_equal(dht->min_class, open ? DBR_PEER_STRANGER : DBR_PEER_CLIENT);
        assert_false(core->swarm->hidden[DBR_PROTOCOL_DHT]);
        dbr_core_destroy(core);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(members_are_in_each_others_tables),
        cmocka_unit_test(only_members_offer_the_protocol),
        cmocka_unit_test(the_protocol_is_the_configs),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
