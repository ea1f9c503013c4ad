/* What partitions cost and give: the same requests in a namespace without partitions, and
 * in namespaces with 16 and 256 of them. put and get of 256 bytes, the keys of one
 * prefix, and 100 keys behind a random one, which are merged from all partitions. With
 * three nodes or more, the partitions are in three groups.
 *
 *   partitions_bench [--nodes N] [--flight F] [--seconds S] [--json]
 *
 * Without --flight: with 1 and 64. The variable KEY_COUNT sets another number of keys. */

#include "keys.h"

#define LISTED   100U
#define FIELDS   4U /* keys of one prefix */
#define FILLERS  64U
#define KEY_SIZE 32

enum work { PUT, GET, LIST_PREFIX, LIST_MERGED, WORKS };

static const struct {
    const char *name;
    int (*submit)(debros_node *, debros_kv *, debros_kv_cb);
} works[WORKS] = {
    [PUT] = {"put", debros_kv_put},
    [GET] = {"get", debros_kv_get},
    [LIST_PREFIX] = {"list-prefix", debros_kv_list},
    [LIST_MERGED] = {"list-100", debros_kv_list},
};

static const struct store {
    const char *ns;
    uint64_t partitions;
} stores[] = {{"p0", 0}, {"p16", 16}, {"p256", 256}};

struct slot {
    debros_kv kv; /* first: the callback finds its slot */
    char key[KEY_SIZE];
};

static struct slot slots[MAX_FLIGHT];
static uint32_t n_keys;
static enum work work; /* of the present run */
static const struct store *store;

static debros_bytes key_of(char out[KEY_SIZE], uint32_t number)
{
    int len = snprintf(out, KEY_SIZE, "users/%09u/%u", number / FIELDS, number % FIELDS);
    return (debros_bytes){(const uint8_t *)out, (size_t)len};
}

static void answered(debros_kv *req, int status)
{
    struct slot *slot = (struct slot *)req;
    load_answered((int)(slot - slots), status, works[work].name, &req->base);
}

static void submit(int number)
{
    struct slot *slot = &slots[number];
    debros_bytes key = key_of(slot->key, draw() % n_keys);
    slot->kv = (debros_kv){.ns = store->ns, .key = key};
    if (work == PUT) {
        slot->kv.value = new_value();
    } else if (work == LIST_PREFIX) {
        slot->kv.key.len--;
    } else if (work == LIST_MERGED) {
        slot->kv.key.len = strlen("users/");
        slot->kv.after = key;
        slot->kv.limit = LISTED;
    }
    dbr_assert(works[work].submit(load.client, &slot->kv, answered) == 0);
}

static void create(debros_node *client, const char *ns, uint64_t group,
                   uint64_t partitions)
{
    debros_ns req = {.ns = ns, .group = group, .partitions = partitions};
    must(debros_ns_create_in(client, &req, NULL), client, &req.base, "namespace");
    debros_release(client, &req.base);
}

static void fill(debros_node *client)
{
    static char keys[FILLERS][FIELDS][KEY_SIZE];
    static debros_kv_op ops[FILLERS][FIELDS];
    static debros_kv commits[FILLERS];
    for (uint32_t next = 0; next < n_keys;) {
        size_t n = 0;
        for (; n < FILLERS && next < n_keys; n++) {
            for (size_t i = 0; i < FIELDS; i++) {
                ops[n][i] = (debros_kv_op){.type = DEBROS_KV_PUT,
                                           .key = key_of(keys[n][i], next++),
                                           .value = new_value()};
            }
            commits[n] = (debros_kv){.ns = store->ns, .ops = ops[n], .n_ops = FIELDS};
            dbr_assert(debros_kv_commit(client, &commits[n], NULL) == 0);
        }
        for (size_t i = 0; i < n; i++) {
            must(0, client, &commits[i].base, "fill");
            debros_release(client, &commits[i].base);
        }
    }
}

static void measure(debros_node *client, int flight)
{
    char name[64];
    for (work = PUT; work < WORKS; work++) {
        (void)load_run(client, submit, flight, 0.2);
        struct figures f = load_run(client, submit, flight, seconds);
        (void)snprintf(name, sizeof(name), "%s-%s", works[work].name, store->ns);
        print_figures(name, flight, &f, 0);
    }
}

int main(int argc, char **argv)
{
    static const char *const groups[] = {"g1", "g2", "g3"};
    int flight = load_arguments(argc, argv, "partitions_bench");
    n_keys = key_count();
    prepare_values();
    dbr_assert(mkdtemp(folder) != NULL);
    start_cluster();
    debros_node *client = open_client(1);
    for (size_t i = 0; n_nodes >= 3 && i < DBR_COUNT(groups); i++) {
        create(client, groups[i], DEBROS_NEW_GROUP, 0);
    }
    for (store = stores; store < stores + DBR_COUNT(stores); store++) {
        create(client, store->ns, DEBROS_ANY_GROUP, store->partitions);
        fill(client);
        measure(client, flight != 0 ? flight : 1);
        if (flight == 0) {
            measure(client, 64);
        }
        if (!as_json) {
            printf("after %s: %.0f MiB in all nodes, %zu open files in the first one\n",
                   store->ns, rss_mib(), count_files(nodes[0].pid));
        }
    }
    debros_node_destroy(client);
    stop_nodes();
    return remove_folder(folder);
}
