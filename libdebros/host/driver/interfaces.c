#include "driver/interfaces.h"

#include <stdio.h>
#include <string.h>
#include <uv.h>

#include "driver/address.h"
#include "driver/socket.h"

static bool take(struct dbr_interface *interface, const uv_interface_address_t *from)
{
    *interface = (struct dbr_interface){.is_loopback = from->is_internal != 0};
    snprintf(interface->name, sizeof(interface->name), "%s", from->name);
    interface->index = dbr_socket_interface_index(from->name);
    if (interface->index == 0 || /* it was removed meanwhile */
        !dbr_address_to_endpoint(&interface->address,
                                 (const struct sockaddr *)&from->address)) {
        return false;
    }
    interface->address.port = 0;
    /* Not each system sets the family of a mask. */
    if (interface->address.is_ip6) {
        memcpy(interface->mask, &from->netmask.netmask6.sin6_addr, 16);
    } else {
        memcpy(interface->mask, &from->netmask.netmask4.sin_addr, 4);
    }
    return true;
}

void dbr_interfaces_look(struct dbr_interfaces *interfaces)
{
    uv_interface_address_t *all = NULL;
    int n_all = 0;
    memset(interfaces, 0, sizeof(*interfaces));
    if (uv_interface_addresses(&all, &n_all) != 0) {
        return;
    }
    for (int i = 0; i < n_all && interfaces->n < DBR_INTERFACES_MAX; i++) {
        interfaces->n += take(&interfaces->items[interfaces->n], &all[i]) ? 1 : 0;
    }
    uv_free_interface_addresses(all, n_all);
}

static bool is_same(const struct dbr_endpoint *a, const struct dbr_endpoint *b)
{
    return a->is_ip6 == b->is_ip6 && memcmp(a->ip, b->ip, a->is_ip6 ? 16 : 4) == 0;
}

bool dbr_interfaces_equal(const struct dbr_interfaces *a, const struct dbr_interfaces *b)
{
    if (a->n != b->n) {
        return false;
    }
    for (size_t i = 0; i < a->n; i++) {
        const struct dbr_interface *x = &a->items[i];
        const struct dbr_interface *y = &b->items[i];
        if (strcmp(x->name, y->name) != 0 || x->index != y->index ||
            !is_same(&x->address, &y->address) ||
            memcmp(x->mask, y->mask, sizeof(x->mask)) != 0) {
            return false;
        }
    }
    return true;
}

static bool holds(const struct dbr_interface *interface,
                  const struct dbr_endpoint *address)
{
    if (interface->address.is_ip6 != address->is_ip6) {
        return false;
    }
    for (size_t i = 0; i < (address->is_ip6 ? 16u : 4u); i++) {
        if (((interface->address.ip[i] ^ address->ip[i]) & interface->mask[i]) != 0) {
            return false;
        }
    }
    return true;
}

bool dbr_interfaces_reach(const struct dbr_interfaces *interfaces,
                          const struct dbr_endpoint *address)
{
    for (size_t i = 0; i < interfaces->n; i++) {
        if (holds(&interfaces->items[i], address)) {
            return true;
        }
    }
    return false;
}

bool dbr_interfaces_own(const struct dbr_interfaces *interfaces,
                        const struct dbr_endpoint *address)
{
    for (size_t i = 0; i < interfaces->n; i++) {
        if (is_same(&interfaces->items[i].address, address)) {
            return true;
        }
    }
    return dbr_endpoint_is_loopback(address);
}
