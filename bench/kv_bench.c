/* Keys and values as an application sees them: nodes in processes of their own, a light
 * client in this one. put and get of 256 bytes; a put is durable at a majority and
 * applied when it is acknowledged, a get is linearizable; then the first 100 keys behind
 * a random one of 100,000. put-sealed and get-sealed do the same with end-to-end
 * encryption, in a second namespace.
 *
 *   kv_bench [--nodes N] [--flight F] [--seconds S] [--json]
 *
 * Without --flight: with 1 and 64. --json prints one line for each figure, for
 * bench/compare, which runs etcd and redis beside. The variable KEY_COUNT sets another
 * number of keys, and WORKS=put,get selects works. */
#include "keys.h"

#define LISTED   100u
#define BATCH    128u
#define KEY_SIZE 17 /* with a NUL; as in peers/kv_load.c */
#define SEALED   "sealed" /* a namespace, and its seal */

enum work { PUT, GET, LIST, SEALED_PUT, SEALED_GET, WORKS };

static const struct {
    const char *name;
    int (*submit)(debros_node *, debros_kv *, debros_kv_cb);
} works[WORKS] = {
    [PUT] = {"put", debros_kv_put},
    [GET] = {"get", debros_kv_get},
    [LIST] = {"list-100", debros_kv_list},
    [SEALED_PUT] = {"put-sealed", debros_kv_put},
    [SEALED_GET] = {"get-sealed", debros_kv_get},
};

struct slot {
    debros_kv kv; /* first: the callback finds its slot */
    char key[KEY_SIZE];
};

static struct slot slots[MAX_FLIGHT];
static uint32_t n_keys;
static enum work work; /* of the present run */

static debros_bytes key_of(char out[KEY_SIZE], uint32_t number)
{
    int len = snprintf(out, KEY_SIZE, "key:%012u", number);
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
    const char *seal = work >= SEALED_PUT ? SEALED : NULL;
    slot->kv = (debros_kv){.ns = seal, .seal = seal, .key = key};
    if (work == PUT || work == SEALED_PUT) {
        slot->kv.value = new_value();
    } else if (work == LIST) {
        slot->kv.key = (debros_bytes){key.data, 4};
        slot->kv.after = key;
        slot->kv.limit = LISTED;
    }
    dbr_assert(works[work].submit(load.client, &slot->kv, answered) == 0);
}

static void create_seal(debros_node *client)
{
    debros_net ns = {.target = SEALED};
    debros_sealed seal = {.ns = SEALED, .seal = SEALED};
    must(debros_ns_create(client, &ns, NULL), client, &ns.base, "namespace");
    must(debros_seal_create(client, &seal, NULL), client, &seal.base, "seal");
    debros_release(client, &ns.base);
    debros_release(client, &seal.base);
}

static void fill(debros_node *client, const char *seal)
{
    static char keys[BATCH][KEY_SIZE];
    static debros_kv_op ops[BATCH];
    for (uint32_t i = 0; i < n_keys;) {
        debros_kv commit = {.ns = seal, .seal = seal, .ops = ops};
        for (; commit.n_ops < BATCH && i < n_keys; i++, commit.n_ops++) {
            ops[commit.n_ops] = (debros_kv_op){.type = DEBROS_KV_PUT,
                                               .key = key_of(keys[commit.n_ops], i),
                                               .value = new_value()};
        }
        must(debros_kv_commit(client, &commit, NULL), client, &commit.base, "fill");
        debros_release(client, &commit.base);
    }
}

int main(int argc, char **argv)
{
    static const int flights[] = {1, 64};
    int flight = load_arguments(argc, argv, "kv_bench");
    n_keys = key_count();
    prepare_values();
    dbr_assert(mkdtemp(folder) != NULL);
    if (!as_json) {
        printf("fdatasync of 256 B %.0f us, loopback round trip of 256 B %.0f us\n",
               1e6 / fdatasyncs(folder, 0.5), round_trip_us());
        fflush(stdout);
    }
    start_cluster();
    debros_node *client = open_client(1);
    fill(client, NULL);
    if (is_selected("put-sealed") || is_selected("get-sealed")) {
        create_seal(client);
        fill(client, SEALED);
    }
    for (size_t i = 0; i < (flight == 0 ? 2 : 1); i++) {
        for (work = PUT; work < WORKS; work++) {
            if (!is_selected(works[work].name)) {
                continue;
            }
            int n = flight == 0 ? flights[i] : flight;
            (void)load_run(client, submit, n, 0.2);
            struct figures f = load_run(client, submit, n, seconds);
            print_figures(works[work].name, n, &f, 0);
        }
    }
    debros_node_destroy(client);
    stop_nodes();
    return remove_folder(folder);
}
