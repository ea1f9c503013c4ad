#include "api/restore/seen.h"

#include "api/life.h"
#include "api/sql.h"
#include "base/detail.h"
#include "command/command.h"

#define AT_ONCE    16U /* questions */
#define LIFE_TRIES 6U

struct question {
    debros_sql req;
    char ns[DBR_PARTITION_NAME_SIZE];
};

/* A partition takes no SQL. */
static int ask(const struct dbr_talk *t, struct question *q,
               const struct dbr_restore_seen *seen, uint32_t number)
{
    static const debros_value key = {.type = DEBROS_BLOB,
                                     .as.bytes = {(const uint8_t *)"?", 1}};
    static const debros_statement get = {DBR_COMMAND(DBR_CMD_KV_GET), &key, 1};
    static const debros_statement select = {.sql = "SELECT 1"};
    bool is_parent = number == seen->n_partitions;
    q->req = (debros_sql){
        .base.timeout = t->backup->timeout,
        .ns = is_parent ? t->ns : dbr_partition_name(q->ns, dbr_bytes_str(t->ns), number),
        .level = DEBROS_LINEARIZABLE,
        .statements = is_parent ? &select : &get,
        .n_statements = 1};
    int err = debros_sql_query(t->node, &q->req, NULL);
    return err == 0 ? 0 : dbr_talk_complain(t, &q->req, err);
}

/* The number behind the last partition stands for their parent. */
static int ask_some(const struct dbr_talk *t, struct dbr_restore_seen *seen,
                    uint32_t first)
{
    struct question list[AT_ONCE];
    uint32_t n = 0;
    int err = 0;
    while (err == 0 && n < AT_ONCE && first + n <= seen->n_partitions) {
        err = ask(t, &list[n], seen, first + n);
        n += err == 0;
    }
    for (uint32_t i = 0; i < n; i++) {
        debros_sql *req = &list[i].req;
        int one = debros_wait(t->node, &req->base);
        if (err == 0 && one != 0) {
            err = dbr_talk_complain(t, req, one);
            continue;
        }
        bool is_parent = first + i == seen->n_partitions;
        *(is_parent ? &seen->parent : &seen->partitions[first + i]) = dbr_sql_seen(req);
        debros_release(t->node, &req->base);
    }
    return err;
}

static int ask_all(const struct dbr_talk *t, struct dbr_restore_seen *seen)
{
    int err = 0;
    for (uint32_t first = 0; err == 0 && first <= seen->n_partitions; first += AT_ONCE) {
        err = ask_some(t, seen, first);
    }
    return err;
}

int dbr_restore_see(const struct dbr_talk *t, struct dbr_restore_seen *seen)
{
    int err = ask_all(t, seen);
    if (err != 0 || seen->life == 0) {
        return err;
    }
    uint64_t life = 0;
    for (unsigned n = 0; life == 0 && n < LIFE_TRIES; n++) {
        life = dbr_life_ask(t);
    }
    return life != 0 ? dbr_life_compare(t, seen->life, life)
                     : dbr_detail_set(t->detail, DEBROS_ECONFLICT,
                                      "group 0 does not confirm that the namespace %s is "
                                      "still the same: see `debros health`, and begin "
                                      "again",
                                      t->ns);
}
