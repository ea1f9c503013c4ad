/* What roles cost. Two clusters run side by side: one has no grant and serves an
 * operator, the other has 10,000 grants and serves a tenant. They take turns with
 * linearizable gets of 256 bytes, so that the noise of the machine hits both.
 *
 *   roles_bench [--nodes N] [--flight F] [--seconds S] [--json]
 *
 * The defaults are 3 nodes, 64 in flight, and half a second for each turn. */
#include "load.h"
#include "multi/peer_id.h"

#define GRANTS   10000u
#define KEYS     10000u
#define BATCH    100u
#define KEY_SIZE 16
#define ROUNDS   31

enum { OPERATOR, TENANT, SIDES };

/* cluster.h knows one cluster at a time: enter() selects it. */
static struct side {
    const char *name;
    char folder[sizeof(folder)];
    char nodes[sizeof(nodes)];
    debros_node *client;
    struct figures turns[ROUNDS];
} sides[SIDES] = {{.name = "get-operator"}, {.name = "get-tenant"}};

static debros_kv requests[MAX_FLIGHT];
static char keys[KEYS][KEY_SIZE];

static struct side *enter(int number)
{
    memcpy(folder, sides[number].folder, sizeof(folder));
    memcpy(nodes, sides[number].nodes, sizeof(nodes));
    return &sides[number];
}

static void answered(debros_kv *req, int status)
{
    load_answered((int)(req - requests), status, "get", &req->base);
}

static void submit(int slot)
{
    requests[slot] = (debros_kv){.key = dbr_bytes_str(keys[draw() % KEYS])};
    dbr_assert(debros_kv_get(load.client, &requests[slot], answered) == 0);
}

static void fill(debros_node *client)
{
    static const uint8_t value[CLUSTER_VALUE];
    debros_kv_op ops[BATCH];
    for (uint32_t done = 0; done < KEYS; done += BATCH) {
        debros_kv commit = {.ops = ops, .n_ops = BATCH};
        for (uint32_t i = 0; i < BATCH; i++) {
            snprintf(keys[done + i], KEY_SIZE, "key/%08u", done + i);
            ops[i] = (debros_kv_op){.type = DEBROS_KV_PUT,
                                    .key = dbr_bytes_str(keys[done + i]),
                                    .value = {value, sizeof(value)}};
        }
        must(debros_kv_commit(client, &commit, NULL), client, &commit.base, "fill");
        debros_release(client, &commit.base);
    }
}

static const char *random_peer(char id[DBR_PEER_ID_TEXT_SIZE])
{
    struct dbr_peer_id peer;
    uint8_t key[32];
    for (size_t i = 0; i < sizeof(key); i++) {
        key[i] = (uint8_t)draw();
    }
    dbr_peer_id_from_key(&peer, key);
    return dbr_peer_id_text(&peer, id);
}

static void grant_all(debros_node *admin, const char *tenant)
{
    static char ids[BATCH][DBR_PEER_ID_TEXT_SIZE];
    static debros_ns grants[BATCH];
    for (uint32_t done = 0; done < GRANTS; done += BATCH) {
        for (uint32_t i = 0; i < BATCH; i++) {
            const char *peer = done + i == 0 ? tenant : random_peer(ids[i]);
            grants[i] = (debros_ns){.ns = "default", .roles = "reader", .peer = peer};
            dbr_assert(debros_ns_grant(admin, &grants[i], NULL) == 0);
        }
        for (uint32_t i = 0; i < BATCH; i++) {
            must(0, admin, &grants[i].base, "grant");
            debros_release(admin, &grants[i].base);
        }
    }
    debros_ns show = {.ns = "default"};
    must(debros_ns_show(admin, &show, NULL), admin, &show.base, "show");
    dbr_assert(show.info->n_grants == GRANTS);
    debros_release(admin, &show.base);
}

static void prepare(int number)
{
    struct side *side = enter(number);
    char key[64];
    char id[64];
    debros_node *admin = open_client(1);
    fill(admin);
    if (number == TENANT) {
        double begin = now_s();
        snprintf(key, sizeof(key), "%s/tenant.key", folder);
        dbr_assert(debros_identity_new(key, id, NULL) == 0);
        grant_all(admin, id);
        fprintf(stderr, "%u grants took %.1f s\n", GRANTS, now_s() - begin);
    }
    debros_node_destroy(admin);
    side->client = number == TENANT ? open_client_as(1, "tenant.key") : open_client(1);
}

static int compare_turns(const void *a, const void *b)
{
    return compare_doubles(&((const struct figures *)a)->per_s,
                           &((const struct figures *)b)->per_s);
}

/* The median turn, with the mean CPU time: one turn has too few clock ticks for that. */
static void print_side(struct side *side, int flight)
{
    qsort(side->turns, ROUNDS, sizeof(side->turns[0]), compare_turns);
    struct figures figures = side->turns[ROUNDS / 2];
    figures.cpu_us = 0;
    for (int i = 0; i < ROUNDS; i++) {
        figures.cpu_us += side->turns[i].cpu_us / ROUNDS;
    }
    print_figures(side->name, flight, &figures, 0);
}

int main(int argc, char **argv)
{
    double percent[ROUNDS];
    int failed = 0;
    n_nodes = 3;
    seconds = 0.5;
    int flight = load_arguments(argc, argv, "roles_bench");
    flight = flight != 0 ? flight : 64;
    for (int i = 0; i < SIDES; i++) {
        dbr_assert(mkdtemp(strcpy(sides[i].folder, "roles-bench-XXXXXX")) != NULL);
        enter(i);
        start_cluster();
        memcpy(sides[i].nodes, nodes, sizeof(nodes));
    }
    prepare(OPERATOR);
    prepare(TENANT);
    for (int round = 0; round < ROUNDS; round++) {
        for (int i = 0; i < SIDES; i++) {
            struct side *side = enter((round + i) % SIDES);
            side->turns[round] = load_run(side->client, submit, flight, seconds);
        }
        percent[round] =
            100 * sides[TENANT].turns[round].per_s / sides[OPERATOR].turns[round].per_s;
    }
    for (int i = 0; i < SIDES; i++) {
        struct side *side = enter(i);
        print_side(side, flight);
        debros_node_destroy(side->client);
        stop_nodes();
        failed |= remove_folder(folder) != 0;
    }
    double middle = median(percent, ROUNDS);
    fprintf(
        as_json ? stderr : stdout,
        "tenant / operator: median %.1f %% of %d rounds, quartiles %.1f and %.1f %%\n",
        middle, ROUNDS, percent[ROUNDS / 4], percent[ROUNDS * 3 / 4]);
    return failed;
}
