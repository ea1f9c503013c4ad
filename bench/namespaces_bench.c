/* A database for each customer: three members have many namespaces with data, and 100 of
 * them are in use. Each has a grant. The exit status is 1 if a figure is above its limit.
 *
 *   namespaces_bench [COUNT [groups]]
 *
 * COUNT is 10,000 by default. `groups` sets groups=auto. The members have the hard limit
 * of this process for open files. KEEP in the environment keeps their folders. */
#include <sys/resource.h>

#include "cluster.h"
#include "multi/peer_id.h"

#define IN_USE 100U
#define SAMPLE 100U /* of the first and of the last creations */
#define ROUNDS 30U
#define READ   "SELECT count(*) FROM t"
#define ADD    "INSERT INTO t(v) VALUES(randomblob(200))"

static debros_node *client;
static size_t most_files;
static bool is_above;

static void report(const char *what, double figure, double limit, const char *unit)
{
    report_limit(what, figure, limit, unit);
    is_above = is_above || figure > limit;
}

static const char *name_of(size_t number)
{
    static char name[32];
    (void)snprintf(name, sizeof(name), "customer-%zu", number);
    return name;
}

/* These return microseconds. */
static double create(size_t number)
{
    debros_ns req = {.ns = name_of(number), .group = DEBROS_ANY_GROUP};
    double begin = now_s();
    must(debros_ns_create_in(client, &req, NULL), client, &req.base, "create");
    debros_release(client, &req.base);
    return (now_s() - begin) * 1e6;
}

static const char *key_of(size_t number, char id[DBR_PEER_ID_TEXT_SIZE])
{
    struct dbr_peer_id peer;
    uint8_t key[32] = {0};
    memcpy(key, &number, sizeof(number));
    dbr_peer_id_from_key(&peer, key);
    return dbr_peer_id_text(&peer, id);
}

static double change(int (*call)(debros_node *, debros_ns *, debros_ns_cb), size_t number)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    debros_ns req = {
        .ns = name_of(number), .roles = "writer", .peer = key_of(number, id)};
    double begin = now_s();
    must(call(client, &req, NULL), client, &req.base, "change");
    debros_release(client, &req.base);
    return (now_s() - begin) * 1e6;
}

static double write_to(size_t number, const debros_statement *statements, size_t n)
{
    debros_sql req = {.ns = name_of(number), .statements = statements, .n_statements = n};
    double begin = now_s();
    must(debros_sql_exec(client, &req, NULL), client, &req.base, "write");
    debros_release(client, &req.base);
    return (now_s() - begin) * 1e6;
}

static double read_from(size_t number)
{
    static const debros_statement read = {.sql = READ};
    debros_sql req = {.ns = name_of(number), .statements = &read, .n_statements = 1};
    double begin = now_s();
    must(debros_sql_query(client, &req, NULL), client, &req.base, "read");
    dbr_assert(req.results->cells->as.integer > 0);
    debros_release(client, &req.base);
    return (now_s() - begin) * 1e6;
}

static void look_at_files(void)
{
    for (int i = 0; i < n_nodes; i++) {
        size_t n = count_files(nodes[i].pid);
        most_files = n > most_files ? n : most_files;
    }
}

/* The highest of any member, since its start. */
static double peak_mib(void)
{
    double most = 0;
    for (int i = 0; i < n_nodes; i++) {
        char line[256];
        (void)snprintf(line, sizeof(line), "/proc/%d/status", (int)nodes[i].pid);
        FILE *file = fopen(line, "r");
        dbr_assert(file != NULL);
        while (fgets(line, sizeof(line), file) != NULL) {
            double mib =
                strncmp(line, "VmHWM:", 6) == 0 ? strtod(line + 6, NULL) / 1024 : 0;
            most = mib > most ? mib : most;
        }
        (void)fclose(file);
    }
    return most;
}

static void create_all(size_t count)
{
    static const debros_statement fill[] = {
        {.sql = "CREATE TABLE t(id INTEGER PRIMARY KEY, v)"}, {.sql = ADD}};
    double times[SAMPLE];
    double grants[SAMPLE];
    double first = 0;
    for (size_t i = 0; i < count; i++) {
        times[i % SAMPLE] = create(i);
        grants[i % SAMPLE] = change(debros_ns_grant, i);
        (void)write_to(i, fill, 2);
        if (i % SAMPLE == SAMPLE - 1) {
            first = first == 0 ? median(times, SAMPLE) : first;
            look_at_files();
        }
        if (i + 1 == SAMPLE || (i + 1) % 1000 == 0) {
            printf("%6zu namespaces: ns create %.0f us, ns grant %.0f us; the members "
                   "have used %.1f s of CPU\n",
                   i + 1, median(times, SAMPLE), median(grants, SAMPLE), cpu_s());
        }
    }
    report("the last ns create", median(times, SAMPLE), 2 * first, "us");
}

static void use_some(size_t count)
{
    static const debros_statement add = {.sql = ADD};
    double reads[IN_USE];
    double writes[IN_USE];
    for (size_t round = 0; round < ROUNDS; round++) {
        for (size_t i = 0; i < IN_USE; i++) {
            reads[i] = read_from(i * count / IN_USE);
            writes[i] = write_to(i * count / IN_USE, &add, 1);
        }
        if (round == 0 || round == ROUNDS - 1) {
            printf("%s: a read %.0f us, then a write %.0f us\n",
                   round == 0 ? "idle" : "in use", median(reads, IN_USE),
                   median(writes, IN_USE));
        }
        look_at_files();
    }
}

static void end_some(void)
{
    double revokes[ROUNDS];
    double drops[ROUNDS];
    for (size_t i = 0; i < ROUNDS; i++) {
        revokes[i] = change(debros_ns_revoke, i);
        drops[i] = change(debros_ns_drop, i);
    }
    printf("ns revoke %.0f us, ns drop %.0f us\n", median(revokes, ROUNDS),
           median(drops, ROUNDS));
}

static void start_again(int number, int signal, const char *what)
{
    (void)kill(nodes[number].pid, signal);
    (void)waitpid(nodes[number].pid, NULL, 0);
    double begin = now_s();
    start_node(number, NULL);
    report(what, (now_s() - begin) * 1e3, 5000, "ms");
}

int main(int argc, char **argv)
{
    struct rlimit files;
    size_t count = argc > 1 ? strtoul(argv[1], NULL, 10) : 10000;
    if (count < SAMPLE || (argc > 2 && strcmp(argv[2], "groups") != 0)) {
        (void)fprintf(stderr, "usage: namespaces_bench [COUNT from 100 [groups]]\n");
        return 2;
    }
    (void)setvbuf(stdout, NULL, _IOLBF, 0);
    dbr_assert(getrlimit(RLIMIT_NOFILE, &files) == 0 && mkdtemp(folder) != NULL);
    files.rlim_cur = files.rlim_max;
    (void)setrlimit(RLIMIT_NOFILE, &files);
    n_nodes = 3;
    start_cluster();
    client = open_client(n_nodes);
    if (argc > 2) {
        debros_ns req = {.ns = "*", .setting = "groups", .value = 1};
        must(debros_ns_set(client, &req, NULL), client, &req.base, "groups");
        debros_release(client, &req.base);
    }
    (void)nanosleep(&(struct timespec){.tv_sec = 5}, NULL); /* all get their votes */
    create_all(count);
    use_some(count);
    end_some();
    debros_node_destroy(client);
    report("memory of a member, at most", peak_mib(), 512, "MiB");
    start_again(1, SIGKILL, "a start after a kill");
    start_again(2, SIGTERM, "a start after a stop");
    look_at_files();
    report("open files of a member, at most", (double)most_files, 2048, "files");
    stop_nodes();
    bool keeps = getenv("KEEP") != NULL; /* NOLINT(concurrency-mt-unsafe) */
    return (!keeps && remove_folder(folder) != 0) || is_above;
}
