/* The services of members, and the providers that are found. */
#include "dht_ops.h"

#include "core/parts.h"
#include "dht/dht.h"
#include "dht/name.h"
#include "discovery/offers.h"
#include "frame/contacts.h"
#include "frame/frame.h"
#include "frame/services.h"

static void names_are_found_and_listed(void **state)
{
    char words[DBR_SERVICE_WORDS];
    enum dbr_service service;
    (void)state;
    for (int i = 0; i < DBR_SERVICES; i++) {
        assert_true(dbr_service_find(&service, dbr_service_name((enum dbr_service)i)));
        assert_int_equal(service, i);
    }
    assert_false(dbr_service_find(&service, "storage"));
    assert_string_equal(dbr_services_words(words), "database, dht");
}

static void a_service_is_a_protocol(void **state)
{
    static const char *const all[] = {"/ipfs/id/1.0.0", DBR_DHT_PROTOCOL,
                                      DBR_PROTOCOL_SQL_ID};
    enum dbr_service out[DBR_SERVICES];
    struct dbr_core core = {.config = {.dht_protocol = DBR_DHT_PROTOCOL}};
    (void)state;
    assert_int_equal(dbr_services_of(&core, all, 3, out), 2);
    assert_int_equal(out[0], DBR_SERVICE_DATABASE);
    assert_int_equal(dbr_services_of(&core, all, 2, out), 1);
    assert_int_equal(out[0], DBR_SERVICE_DHT);
    core.config.dht_protocol = "/other/kad/1.0.0";
    assert_int_equal(dbr_services_of(&core, all, 2, out), 0);
}

static void its_provider_key_names_the_cluster(void **state)
{
    char text[DBR_SERVICE_KEY_SIZE];
    struct dbr_core core = {.config = {.cluster_id = {0xab}}};
    (void)state;
    assert_string_equal(dbr_service_key(&core, DBR_SERVICE_DATABASE, text),
                        "/debros/service/ab000000000000000000000000000000/database");
    assert_true(dbr_dht_name_is_reserved(text));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(names_are_found_and_listed),
        cmocka_unit_test(a_service_is_a_protocol),
        cmocka_unit_test(its_provider_key_names_the_cluster),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
