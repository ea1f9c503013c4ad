#include "sql/partition_check.h"

#include "access/partitions.h"
#include "base/detail.h"
#include "command/check.h"
#include "sql/internal.h"
#include "sql/read/watch.h"

static bool has(const struct dbr_sql_transaction *t, bool (*is)(enum dbr_command_type))
{
    for (size_t i = 0; i < t->n_statements; i++) {
        if (is(dbr_command_type(t->statements[i].sql))) {
            return true;
        }
    }
    return false;
}

/* Programs up to 0.10.0 send puts. */
static bool restores_key(enum dbr_command_type type)
{
    return type == DBR_CMD_KV_CREATE || type == DBR_CMD_KV_CREATE_TTL ||
           type == DBR_CMD_KV_PUT || type == DBR_CMD_KV_PUT_TTL;
}

/* A restore puts keys of many prefixes at once. Unlike a commit, it expects nothing. */
static bool fills(const struct dbr_sql_transaction *t, uint32_t count)
{
    uint32_t number = 0;
    if (t->n_statements < 2 || t->expect != NULL ||
        !dbr_partition_number(&number, dbr_bytes_str(t->ns))) {
        return false;
    }
    for (size_t i = 0; i < t->n_statements; i++) {
        const debros_statement *s = &t->statements[i];
        if (!restores_key(dbr_command_type(s->sql)) ||
            dbr_partition_of(s->params->as.bytes, count) != number) {
            return false;
        }
    }
    return true;
}

static bool begins_backup(enum dbr_command_type type)
{
    return type == DBR_CMD_BACKUP_BEGIN;
}

/* Streams are tables of the parent. */
static bool waits_for_stream(const struct dbr_pending *p)
{
    const debros_statement *s = p->transaction.statements;
    return p->is_query && dbr_command_is(s, DBR_CMD_KV_WATCH) &&
           ((uint64_t)s->params[1].as.integer & DBR_WATCH_WAKES) != 0;
}

static int check_prefix(debros_detail *why, const struct dbr_sql_transaction *t,
                        uint32_t count)
{
    uint32_t number = 0;
    if (t->n_statements == 1 && dbr_command_is(t->statements, DBR_CMD_KV_CLEAR)) {
        return 0;
    }
    for (size_t i = 0; i < t->n_statements; i++) {
        const debros_statement *s = &t->statements[i];
        if (dbr_command_of(s)->params[0] != DBR_PARAM_KEY ||
            !dbr_bytes_equal(dbr_partition_prefix(s->params->as.bytes),
                             dbr_partition_prefix(t->statements->params->as.bytes))) {
            dbr_detail_set(why, DEBROS_EINVAL,
                           "the namespace has partitions, so the keys of a transaction "
                           "must be equal up to their second '/', and that of operation "
                           "%zu is not: use one transaction for each prefix",
                           i + 1);
            return dbr_detail_reason(why, DEBROS_REASON_SEVERAL_PARTITIONS,
                                     DEBROS_EINVAL);
        }
    }
    uint32_t right = dbr_partition_of(t->statements->params->as.bytes, count);
    if (!dbr_partition_number(&number, dbr_bytes_str(t->ns)) || number != right) {
        return dbr_detail_set(why, DEBROS_EINVAL,
                              "the key belongs to partition %u, not to '%s': use the "
                              "name before the '~'",
                              right, t->ns);
    }
    return 0;
}

static int check(debros_detail *why, const struct dbr_access_namespace *ns,
                 const struct dbr_pending *p)
{
    const struct dbr_sql_transaction *t = &p->transaction;
    if (ns->is_partition && has(t, dbr_command_has_sql)) {
        return dbr_detail_set(why, DEBROS_EINVAL,
                              "'%s' is a partition, and has only keys: send SQL to the "
                              "name before the '~'",
                              t->ns);
    }
    /* A backup by a program that does not know the count would lack keys. */
    bool is_backup = has(t, begins_backup);
    if (!is_backup && (!has(t, dbr_command_has_keys) || waits_for_stream(p))) {
        return 0;
    }
    if ((!ns->is_partition && !is_backup) || t->partitions != ns->partitions) {
        debros_bytes parent = dbr_partition_parent(dbr_bytes_str(t->ns));
        dbr_detail_set(why, DEBROS_ESTATE,
                       "the keys of '%.*s' are in %u partitions: update this program, "
                       "and the member that it uses, to libdebros 0.9 or later",
                       (int)parent.len, t->ns, ns->partitions);
        return dbr_detail_reason(why, DEBROS_REASON_SEVERAL_PARTITIONS, DEBROS_ESTATE);
    }
    return p->is_query || fills(t, ns->partitions) ? 0
                                                   : check_prefix(why, t, ns->partitions);
}

bool dbr_partition_check_refuses(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    debros_detail why;
    const struct dbr_access_namespace *ns =
        dbr_access_namespace(sql->config.access, dbr_bytes_str(p->transaction.ns));
    if (ns == NULL || ns->created == 0 || ns->partitions == 0) {
        return false;
    }
    int err = check(&why, ns, p);
    if (err == 0) {
        return false;
    }
    struct dbr_sql_reply *reply = dbr_sql_reply_create();
    if (reply != NULL) {
        dbr_sql_reply_fail(reply, err, "%s", why.text);
        reply->reason = debros_detail_reason(&why);
        reply->partitions = err == DEBROS_ESTATE ? ns->partitions : 0;
    }
    dbr_sql_finish(sql, p, reply, now);
    return true;
}

bool dbr_partition_check_is_astray(const struct dbr_sql *sql, const struct dbr_pending *p)
{
    const struct dbr_access_namespace *ns =
        dbr_access_namespace(sql->config.access, dbr_bytes_str(p->transaction.ns));
    return ns != NULL && ns->created != 0 && ns->partitions != 0 && !ns->is_partition &&
           has(&p->transaction, dbr_command_has_keys);
}

bool dbr_partition_check_is_blind(const struct dbr_sql *sql, const struct dbr_pending *p)
{
    const struct dbr_sql_transaction *t = &p->transaction;
    if (strchr(t->ns, DBR_PARTITION_MARK) == NULL && !has(t, dbr_command_has_keys)) {
        return false;
    }
    const struct dbr_access_namespace *ns =
        dbr_access_namespace(sql->config.access, dbr_bytes_str(t->ns));
    return ns == NULL || ns->created == 0;
}
