#include "driver/interfaces.h"

#include <stdio.h>

#include "test.h"

static struct dbr_endpoint ip(const char *text)
{
    struct dbr_multiaddr addr;
    struct dbr_endpoint endpoint;
    char full[100];
    snprintf(full, sizeof(full), "/%s/%s/tcp/0", strchr(text, ':') ? "ip6" : "ip4", text);
    assert_int_equal(dbr_multiaddr_parse(&addr, full, NULL), 0);
    assert_true(dbr_multiaddr_endpoint(&addr, &endpoint));
    return endpoint;
}

static struct dbr_interface link_of(const char *name, const char *address, unsigned bits)
{
    struct dbr_interface interface = {.index = (uint32_t)name[0], .address = ip(address)};
    snprintf(interface.name, sizeof(interface.name), "%s", name);
    for (unsigned i = 0; i < bits; i++) {
        interface.mask[i / 8] |= (uint8_t)(0x80 >> (i % 8));
    }
    return interface;
}

static struct dbr_interfaces two_interfaces(void)
{
    struct dbr_interfaces interfaces = {.n = 3};
    interfaces.items[0] = link_of("eth0", "10.1.2.3", 20);
    interfaces.items[1] = link_of("eth0", "fe80::7", 64);
    interfaces.items[2] = link_of("wlan0", "2001:db8::1", 128);
    return interfaces;
}

static void neighbours_are_told_from_the_far(void **state)
{
    (void)state;
    static const struct {
        const char *address;
        bool is_near;
        bool is_own;
    } cases[] = {
        {"10.1.2.3", true, true},    {"10.1.0.1", true, false},
        {"10.1.15.255", true, false}, {"10.1.16.0", false, false},
        {"fe80::7", true, true},     {"fe80::ffff:1", true, false},
        {"fe80:0:0:1::7", false, false}, {"2001:db8::1", true, true},
        {"2001:db8::2", false, false},   {"127.0.0.1", false, true},
        {"::1", false, true},        {"::ffff:10.1.2.3", false, false},
    };
    struct dbr_interfaces interfaces = two_interfaces();
    for (size_t i = 0; i < DBR_COUNT(cases); i++) {
        struct dbr_endpoint endpoint = ip(cases[i].address);
        endpoint.port = 5353;
        assert_int_equal(dbr_interfaces_reach(&interfaces, &endpoint), cases[i].is_near);
        assert_int_equal(dbr_interfaces_own(&interfaces, &endpoint), cases[i].is_own);
    }
}

static void every_difference_is_seen(void **state)
{
    (void)state;
    struct dbr_interfaces a = two_interfaces();
    for (int change = 0; change < 6; change++) {
        struct dbr_interfaces b = a;
        b.n -= change == 1;
        b.items[0].name[0] = change == 2 ? 'x' : 'e';
        b.items[0].index += change == 3;
        b.items[2].address.ip[15] ^= change == 4;
        b.items[0].mask[2] ^= change == 5 ? 0x10 : 0;
        assert_int_equal(dbr_interfaces_equal(&a, &b), change == 0);
    }
}

static void this_machine_has_loopback(void **state)
{
    (void)state;
    static struct dbr_interfaces interfaces;
    static struct dbr_interfaces again;
    struct dbr_endpoint other = ip("127.0.0.9");
    dbr_interfaces_look(&interfaces);
    dbr_interfaces_look(&again);
    assert_in_range(interfaces.n, 1, DBR_INTERFACES_MAX);
    assert_true(dbr_interfaces_equal(&interfaces, &again));
    assert_true(dbr_interfaces_reach(&interfaces, &other));
    bool found = false;
    for (size_t i = 0; i < interfaces.n; i++) {
        found = found || interfaces.items[i].is_loopback;
        assert_int_equal(interfaces.items[i].address.port, 0);
        assert_int_not_equal(interfaces.items[i].index, 0);
    }
    assert_true(found);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(neighbours_are_told_from_the_far),
        cmocka_unit_test(every_difference_is_seen),
        cmocka_unit_test(this_machine_has_loopback),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
