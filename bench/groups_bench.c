/* Groups on real members, each in its process, on loopback.
 *
 *   groups_bench [share | stall | rate] [--members N] [--seconds S]
 *
 * share  Each member puts 100 keys a second into all namespaces in turn. The figure is
 *        the part of the busiest member in all CPU time, times the members: 1 is even.
 *        Without --members: 6 and 24.
 * stall  The longest write in one group, while a statement runs for 2 s in another one.
 * rate   The most puts a second of three members, in three groups and in one. Also with a
 *        disk whose flush takes 5 ms.
 *
 * Without a word: all three. */
#define MAX_NODES 32
#include "keys.h"

#include <math.h>
#include <stdatomic.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#define SPACES_EACH  2 /* share: namespaces for each member */
#define MEMBER_RATE  100
#define MEMBER_PUTS  512 /* in flight at one member */
#define KEYS         1000
#define SLOW_DISK_US 5000
#define STALL_S      2.0
#define REST_S       5.0 /* without a change of the groups, before a run */
#define COMMAND_MS   60000

struct put {
    debros_kv kv; /* first: the callback finds its put */
    char key[12];
    atomic_bool is_busy;
};

/* Of all processes. */
static struct {
    atomic_int n_spaces; /* 0: the members do not write */
    atomic_long n_done, n_failed;
    atomic_int flush_us;
} *shared;

static char names[SPACES_EACH * MAX_NODES][12];
static struct put puts_of[MAX_FLIGHT];

static void pause_s(double s)
{
    const struct timespec t = {(time_t)s, (long)((s - (double)(time_t)s) * 1e9)};
    (void)nanosleep(&t, NULL);
}

static void fill_put(struct put *put, int space)
{
    int len = snprintf(put->key, sizeof(put->key), "%u", draw() % KEYS);
    put->kv = (debros_kv){.ns = names[space],
                          .key = {(const uint8_t *)put->key, (size_t)len},
                          .value = new_value()};
}

/* ---- A slow disk ------------------------------------------------------------------- */

/* As in Linux, a disk makes one flush at a time, and all that wait share the next one. */
static void await_disk(void)
{
    static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
    static double begins; /* the newest flush */
    double lasts = shared != NULL ? shared->flush_us / 1e6 : 0;
    if (lasts > 0) {
        pthread_mutex_lock(&mutex);
        double now = now_s();
        begins = begins > now ? begins : fmax(now, begins + lasts);
        double left = begins + lasts - now;
        pthread_mutex_unlock(&mutex);
        pause_s(left);
    }
}

int fdatasync(int fd)
{
    await_disk();
    return (int)syscall(SYS_fdatasync, fd);
}

int fsync(int fd)
{
    await_disk();
    return (int)syscall(SYS_fsync, fd);
}

/* ---- Clusters ---------------------------------------------------------------------- */

static void set_auto(debros_node *client)
{
    debros_ns req = {.ns = "*", .setting = "groups", .value = 1};
    must(debros_ns_set(client, &req, NULL), client, &req.base, "groups=auto");
    debros_release(client, &req.base);
}

/* 0: something is under way. Else it changes with the replicas and the leaders. */
static uint64_t layout_of(const debros_ns_info *info)
{
    uint64_t hash = 1;
    for (size_t i = 1; i < info->n_groups; i++) {
        const debros_group *group = &info->groups[i];
        for (size_t k = 0; k < group->n_replicas; k++) {
            const debros_replica *replica = &group->replicas[k];
            bool leads = strcmp(replica->peer, group->leader) == 0;
            if (strcmp(replica->state, "wanted") != 0 ||
                (replica->should_lead && !leads)) {
                return 0;
            }
            hash = hash * 31 + 2 * replica->number + leads;
        }
    }
    return hash | UINT64_C(1) << 63;
}

static void await_rest(debros_node *client, double rest_s)
{
    uint64_t last = 0;
    double since = now_s();
    for (double end = since + 180; last == 0 || now_s() - since < rest_s; pause_s(0.5)) {
        debros_ns req = {0};
        dbr_assert(now_s() < end);
        must(debros_group_list(client, &req, NULL), client, &req.base, "group list");
        since = layout_of(req.info) == last ? since : now_s();
        last = layout_of(req.info);
        debros_release(client, &req.base);
    }
}

static debros_node *open_cluster(int members)
{
    n_nodes = members;
    memset(nodes, 0, sizeof(nodes));
    dbr_assert(mkdir(folder, 0700) == 0);
    start_cluster();
    debros_node *client = open_client(3);
    for (int i = 0, voters = 0; voters < 3; i++, pause_s(0.1)) {
        debros_net net = {0};
        dbr_assert(i < 600);
        must(debros_status_get(client, &net, NULL), client, &net.base, "status");
        voters = (int)net.status->voters;
        debros_release(client, &net.base);
    }
    return client;
}

static void close_cluster(debros_node *client)
{
    debros_node_destroy(client);
    stop_nodes();
    dbr_assert(remove_folder(folder) == 0);
}

static void create_spaces(debros_node *client, int n, uint64_t group)
{
    for (int i = 0; i < n; i++) {
        debros_ns req = {.base.timeout = COMMAND_MS, .ns = names[i], .group = group};
        must(debros_ns_create_in(client, &req, NULL), client, &req.base, "ns create");
        debros_release(client, &req.base);
    }
}

/* ---- share ------------------------------------------------------------------------- */

/* Polling would hide the work: it fills the time that a member has left. */
static void configure_member(debros_config *config, int number)
{
    (void)number;
    config->busy_poll = 0;
    config->inline_callbacks = true;
}

static void member_answered(debros_kv *kv, int status)
{
    *(status == 0 ? &shared->n_done : &shared->n_failed) += 1;
    ((struct put *)kv)->is_busy = false;
}

static void write_at_member(debros_node *node, int number)
{
    double next = 0;
    for (int turn = SPACES_EACH * number;; turn++) {
        while (shared->n_spaces == 0) {
            pause_s(0.1);
            next = now_s() + (double)number / n_nodes / MEMBER_RATE;
        }
        next += 1.0 / MEMBER_RATE;
        pause_s(fmax(0, next - now_s()));
        struct put *put = &puts_of[turn % MEMBER_PUTS];
        if (atomic_exchange(&put->is_busy, true)) {
            shared->n_failed++;
            continue;
        }
        fill_put(put, turn % (SPACES_EACH * n_nodes));
        dbr_assert(debros_kv_put(node, &put->kv, member_answered) == 0);
    }
}

static double cpu_of_member(int number)
{
    clockid_t clock = 0;
    struct timespec t;
    dbr_assert(clock_getcpuclockid(nodes[number].pid, &clock) == 0);
    dbr_assert(clock_gettime(clock, &t) == 0);
    return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

static void measure_share(int members, bool has_groups)
{
    double before[MAX_NODES] = {0};
    double sum = 0;
    double most = 0;
    configure_node = configure_member;
    run_node = write_at_member;
    debros_node *client = open_cluster(members);
    if (has_groups) {
        set_auto(client);
        await_rest(client, REST_S);
    }
    create_spaces(client, SPACES_EACH * members, has_groups ? DEBROS_ANY_GROUP : 0);
    shared->n_spaces = SPACES_EACH * members;
    pause_s(2);
    shared->n_done = shared->n_failed = 0;
    for (int i = 0; i < members; i++) {
        before[i] = cpu_of_member(i);
    }
    pause_s(seconds);
    for (int i = 0; i < members; i++) {
        double used = cpu_of_member(i) - before[i];
        sum += used;
        most = fmax(most, used);
    }
    printf("share %2d members, %-11s %5.2f  (%.0f ms of CPU a second at the busiest; "
           "%.0f puts a second, %ld failed)\n",
           members, has_groups ? "groups=auto" : "one group", most / sum * members,
           most / seconds * 1e3, (double)shared->n_done / seconds,
           (long)shared->n_failed);
    shared->n_spaces = 0;
    close_cluster(client);
    configure_node = NULL;
    run_node = NULL;
}

/* ---- stall ------------------------------------------------------------------------- */

static atomic_bool is_statement_over;

static void statement_answered(debros_sql *req, int status)
{
    (void)req;
    dbr_assert(status == 0);
    is_statement_over = true;
}

/* Puts into namespace 1, one after the other, while `steps` are counted in namespace 0.
 * With 0 steps: for STALL_S. Returns the longest one. */
static double longest_put(double *lasted, debros_node *client, int64_t steps)
{
    const debros_value n = {.type = DEBROS_INTEGER, .as.integer = steps};
    const debros_statement statement = {
        "INSERT INTO t WITH RECURSIVE c(x) AS (VALUES(1) UNION ALL SELECT x + 1 FROM c "
        "WHERE x < ?) SELECT x FROM c WHERE x % 10 = 0",
        &n, 1};
    debros_sql sql = {.base.timeout = COMMAND_MS,
                      .ns = names[0],
                      .statements = &statement,
                      .n_statements = 1};
    double begin = now_s();
    double longest = 0;
    is_statement_over = false;
    dbr_assert(steps == 0 || debros_sql_exec(client, &sql, statement_answered) == 0);
    while (steps != 0 ? !is_statement_over : now_s() - begin < STALL_S) {
        double at = now_s();
        fill_put(&puts_of[0], 1);
        must(debros_kv_put(client, &puts_of[0].kv, NULL), client, &puts_of[0].kv.base,
             "put");
        debros_release(client, &puts_of[0].kv.base);
        longest = fmax(longest, now_s() - at);
        pause_s(0.002);
    }
    *lasted = now_s() - begin;
    return longest;
}

static void measure_stall(void)
{
    enum { TRIAL_STEPS = 1000000 };
    const debros_statement table = {.sql = "CREATE TABLE t(x)"};
    debros_sql sql = {.ns = names[0], .statements = &table, .n_statements = 1};
    double lasted = 0;
    debros_node *client = open_cluster(3);
    create_spaces(client, 2, DEBROS_NEW_GROUP);
    await_rest(client, 1);
    must(debros_sql_exec(client, &sql, NULL), client, &sql.base, "CREATE TABLE");
    debros_release(client, &sql.base);
    (void)longest_put(&lasted, client, TRIAL_STEPS);
    int64_t steps = (int64_t)(TRIAL_STEPS * STALL_S / lasted);
    double calm = longest_put(&lasted, client, 0);
    double beside = longest_put(&lasted, client, steps);
    printf(
        "stall a statement of %.1f s: the longest write in another group takes %.1f ms, "
        "and %.1f ms without it\n",
        lasted, beside * 1e3, calm * 1e3);
    close_cluster(client);
}

/* ---- rate -------------------------------------------------------------------------- */

static void client_answered(debros_kv *kv, int status)
{
    load_answered((int)((struct put *)kv - puts_of), status, "put", &kv->base);
}

static void submit(int slot)
{
    fill_put(&puts_of[slot], slot % 3);
    dbr_assert(debros_kv_put(load.client, &puts_of[slot].kv, client_answered) == 0);
}

/* out[1]: with the slow disk. */
static void most_puts(double out[2], uint64_t group)
{
    static const int flights[] = {192, 768};
    debros_node *client = open_cluster(3);
    create_spaces(client, 3, group);
    await_rest(client, 1);
    (void)load_run(client, submit, flights[0], 1);
    for (int is_slow = 0; is_slow < 2; is_slow++) {
        shared->flush_us = is_slow * SLOW_DISK_US;
        out[is_slow] = 0;
        for (size_t i = 0; i < DBR_COUNT(flights); i++) {
            double per_s = load_run(client, submit, flights[i], seconds / 2).per_s;
            out[is_slow] = fmax(out[is_slow], per_s);
        }
    }
    shared->flush_us = 0;
    close_cluster(client);
}

static void measure_rate(void)
{
    double one[2];
    double three[2];
    most_puts(one, 0);
    most_puts(three, DEBROS_NEW_GROUP);
    for (int i = 0; i < 2; i++) {
        printf("rate  %-16s %6.0f puts a second in three groups, %6.0f in one: %.2f\n",
               i == 0 ? "this disk" : "flushes of 5 ms", three[i], one[i],
               three[i] / one[i]);
    }
}

/* ---- Arguments --------------------------------------------------------------------- */

static bool read_arguments(const char **only, int *members, int argc, char **argv)
{
    *only = argc % 2 == 0 ? argv[1] : "";
    seconds = 5;
    for (int i = 1 + (argc % 2 == 0); i < argc; i += 2) {
        if (strcmp(argv[i], "--members") == 0) {
            *members = (int)strtol(argv[i + 1], NULL, 10);
        } else {
            seconds = strcmp(argv[i], "--seconds") == 0 ? strtod(argv[i + 1], NULL) : 0;
        }
    }
    return seconds > 0 && (*members == 0 || (*members >= 3 && *members <= MAX_NODES)) &&
           (**only == '\0' || strcmp(*only, "share") == 0 ||
            strcmp(*only, "stall") == 0 || strcmp(*only, "rate") == 0);
}

static bool is_chosen(const char *only, const char *name)
{
    return *only == '\0' || strcmp(only, name) == 0;
}

int main(int argc, char **argv)
{
    const char *only = NULL;
    int members = 0;
    if (!read_arguments(&only, &members, argc, argv)) {
        (void)fprintf(stderr,
                      "usage: groups_bench [share | stall | rate] [--members 3-%d] "
                      "[--seconds S]\n",
                      MAX_NODES);
        return 2;
    }
    shared = mmap(NULL, sizeof(*shared), PROT_READ | PROT_WRITE,
                  MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    dbr_assert(shared != MAP_FAILED && mkdtemp(folder) != NULL && rmdir(folder) == 0);
    (void)setvbuf(stdout, NULL, _IOLBF, 0);
    prepare_values();
    for (size_t i = 0; i < DBR_COUNT(names); i++) {
        (void)snprintf(names[i], sizeof(names[i]), "n%zu", i);
    }
    for (int i = 0; i < (members != 0 ? 2 : 4) && is_chosen(only, "share"); i++) {
        measure_share(members != 0 ? members : i < 2 ? 6 : 24, i % 2 == 1);
    }
    if (is_chosen(only, "stall")) {
        measure_stall();
    }
    if (is_chosen(only, "rate")) {
        measure_rate();
    }
    return 0;
}
