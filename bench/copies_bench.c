/* How often one node copies a value of 256 KiB in memory, from the call to the disk.
 *
 * This program defines memcpy(), memmove() and realloc(), so it sees the calls of all
 * libraries. It adds up the bytes, and divides them by the bytes of the values. The
 * copies of the kernel do not count.
 *
 * To compare keys, SQLite copies whole rows of the key-value table. These are the values
 * of earlier puts, and their number grows with the logarithm of the keys. They are shown
 * apart: each value consists of one byte, by which they are known.
 *
 *     copies_bench [MOST]    fails if an INSERT or a put needs more copies */
#include <dlfcn.h>
#include <ftw.h>
#include <malloc.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>

#include "debros.h"

#define VALUE_SIZE (256u << 10)
#define WARM_UP    8
#define WRITES     96
#define SMALLEST   256u /* smaller copies are not of the value */
#define VISIBLE    __attribute__((visibility("default")))

/* ---- Counting ---------------------------------------------------------------------- */

static atomic_bool is_counting;
static _Atomic uint8_t value_byte;
static _Atomic size_t copied;
static _Atomic size_t copied_by_sqlite;
static _Atomic size_t neighbours;

static bool is_in_sqlite(void *address)
{
    Dl_info caller;
    Dl_info sqlite;
    return dladdr(address, &caller) != 0 &&
           dladdr(dlsym(RTLD_DEFAULT, "sqlite3_step"), &sqlite) != 0 &&
           caller.dli_fbase == sqlite.dli_fbase;
}

static void count(const uint8_t *bytes, size_t len, void *caller)
{
    if (len < SMALLEST || !is_counting) {
        return;
    }
    if (!is_in_sqlite(caller)) {
        copied += len;
    } else if (bytes[len / 2] == value_byte) {
        copied += len;
        copied_by_sqlite += len;
    } else {
        neighbours += len;
    }
}

static void *move(void *to, const void *from, size_t len, void *caller)
{
    static void *(*_Atomic real)(void *, const void *, size_t);
    if (real == NULL) {
        real = (void *(*)(void *, const void *, size_t))dlsym(RTLD_NEXT, "memmove");
    }
    count(from, len, caller);
    return real(to, from, len);
}

VISIBLE void *memcpy(void *to, const void *from, size_t len);
VISIBLE void *memcpy(void *to, const void *from, size_t len)
{
    return move(to, from, len, __builtin_return_address(0));
}

VISIBLE void *memmove(void *to, const void *from, size_t len);
VISIBLE void *memmove(void *to, const void *from, size_t len)
{
    return move(to, from, len, __builtin_return_address(0));
}

/* Large blocks move without a copy, but they count all the same. */
VISIBLE void *realloc(void *memory, size_t size)
{
    static void *(*_Atomic real)(void *, size_t);
    if (real == NULL) {
        real = (void *(*)(void *, size_t))dlsym(RTLD_NEXT, "realloc");
    }
    size_t had = memory == NULL ? 0 : malloc_usable_size(memory);
    uintptr_t was_at = (uintptr_t)memory;
    void *moved = real(memory, size);
    if (moved != NULL && (uintptr_t)moved != was_at) {
        count(moved, had < size ? had : size, __builtin_return_address(0));
    }
    return moved;
}

/* ---- Writes ------------------------------------------------------------------------ */

static debros_node *node;
static uint8_t value[VALUE_SIZE];

static void must(int err, debros_req *req, const char *what)
{
    err = err == 0 ? debros_wait(node, req) : err;
    if (err != 0) {
        (void)fprintf(stderr, "bench: %s: %s\n", what, debros_strerror(err));
        exit(1);
    }
    debros_release(node, req);
}

static void exec(const char *sql, const debros_value *params, size_t n)
{
    debros_sql req = {.statements = &(debros_statement){sql, params, n},
                      .n_statements = 1};
    must(debros_sql_exec(node, &req, NULL), &req.base, sql);
}

static void insert(int number)
{
    const debros_value params[] = {
        {.type = DEBROS_INTEGER, .as.integer = number},
        {.type = DEBROS_BLOB, .as.bytes = {value, sizeof(value)}}};
    exec("INSERT INTO t VALUES(?, ?)", params, 2);
}

static void put(int number)
{
    char key[16];
    int len = snprintf(key, sizeof(key), "key/%04d", number);
    debros_kv req = {.key = {(const uint8_t *)key, (size_t)len},
                     .value = {value, sizeof(value)}};
    must(debros_kv_put(node, &req, NULL), &req.base, "put");
}

static double measure(const char *name, void (*write)(int number))
{
    copied = copied_by_sqlite = neighbours = 0;
    for (int number = 0; number < WARM_UP + WRITES; number++) {
        value_byte = (uint8_t)(1 + number);
        for (size_t i = 0; i < sizeof(value); i++) {
            value[i] = (uint8_t)(1 + number);
        }
        is_counting = number >= WARM_UP;
        write(number);
    }
    is_counting = false;
    double all = (double)WRITES * VALUE_SIZE;
    printf("%-7s %5.1f copies, %4.1f of them in SQLite; and %.1f of other values\n", name,
           (double)copied / all, (double)copied_by_sqlite / all,
           (double)neighbours / all);
    return (double)copied / all;
}

static int remove_one(const char *path, const struct stat *stat, int type, struct FTW *at)
{
    (void)stat;
    (void)type;
    (void)at;
    return remove(path);
}

int main(int argc, char **argv)
{
    char folder[] = "copies-bench-XXXXXX";
    const char *listen[] = {"/ip4/127.0.0.1/tcp/0"};
    debros_config config;
    debros_req start = {0};
    debros_config_default(&config);
    config.data_dir = mkdtemp(folder);
    config.listen = listen;
    config.n_listen = 1;
    if (config.data_dir == NULL || debros_init(&config, NULL) != 0 ||
        debros_node_create(&node, &config, NULL) != 0) {
        (void)fprintf(stderr, "bench: no node can be made in this folder\n");
        return 1;
    }
    must(debros_start(node, &start, NULL), &start, "start");
    exec("CREATE TABLE t(id INTEGER PRIMARY KEY, value BLOB)", NULL, 0);
    double of_insert = measure("INSERT", insert);
    double of_put = measure("put", put);
    debros_node_destroy(node);
    (void)nftw(folder, remove_one, 16, FTW_DEPTH | FTW_PHYS);
    if (of_insert < 1 || of_put < 1) {
        (void)fprintf(stderr, "bench: the copies of the library are not seen\n");
        return 1;
    }
    double most = argc > 1 ? strtod(argv[1], NULL) : 0;
    return most != 0 && (of_insert > most || of_put > most);
}
