#include "api/restore/numbers.h"

#include <string.h>

#include "cluster/recovery/leap.h"
#include "command/command.h"
#include "runtime/cluster_file.h"
#include "runtime/replicas/rejoin.h"

/* A recovery keeps the end of the id, and lets the numbers rise. */
static bool is_same_cluster(const char *a, const char *b)
{
    const size_t len = (size_t)2 * DBR_CLUSTER_ID_SIZE;
    const size_t kept = (size_t)2 * DBR_CLUSTER_ID_CHANGES;
    return strlen(a) == len && strlen(b) == len && strcmp(a + kept, b + kept) == 0;
}

/* For the database `i` of the backup. An erased name stays in its group, unless that is
 * group 0. A move takes the indexes along. */
static bool continues_log(const struct dbr_backup_origin *from, uint32_t i,
                          const struct dbr_restore_place *to)
{
    uint32_t group = from->groups[i];
    bool has_same_name =
        strcmp(from->ns, to->ns) == 0 && from->partitions == to->partitions;
    bool has_stayed = has_same_name && group != 0;
    bool is_further =
        group == 0 && to->system_index != 0 && to->index >= to->system_index;
    /* Older backups have 0 for each partition. Only its own name returns to its log. */
    bool may_compare = has_same_name || from->partitions == 0;
    return is_same_cluster(from->cluster_id, to->cluster_id) &&
           (has_stayed || (may_compare && (group == to->group || is_further)));
}

static bool rise_above(const struct dbr_backup_origin *from, uint32_t i,
                       const struct dbr_restore_place *to)
{
    uint64_t before = from->indexes[i];
    bool has_leapt = dbr_leap_is_made(before)
                         ? to->index >= dbr_recovery_index_at(from->time_ms)
                         : dbr_leap_is_made(to->index);
    return dbr_leap_numbers_rise(before, to->index) &&
           (has_leapt || continues_log(from, i, to));
}

bool dbr_restore_numbers_rise(const struct dbr_backup_origin *from,
                              const struct dbr_restore_place *to)
{
    if (from->partitions == to->partitions) {
        return rise_above(from, to->number, to);
    }
    bool rise = true; /* its keys can come from any partition */
    for (uint32_t i = 0; rise && (i == 0 || i < from->partitions); i++) {
        rise = rise_above(from, i, to);
    }
    return rise;
}

/* 0: there is no answer. A partition takes no SQL, so it is asked for a key. */
static uint64_t ask_index(const struct dbr_talk *t, const struct dbr_restore_place *place)
{
    char name[DBR_PARTITION_NAME_SIZE];
    struct dbr_talk quiet = *t;
    struct dbr_talk_question q = {.params = {dbr_sql_blob("", 1)}};
    const char *text = "SELECT ?";
    quiet.detail = NULL;
    quiet.ns = place->ns;
    quiet.partitions = place->partitions;
    if (place->partitions != 0) {
        quiet.ns = dbr_partition_name(name, dbr_bytes_str(place->ns), place->number);
        text = DBR_COMMAND(DBR_CMD_KV_GET);
    }
    if (dbr_talk_send(&quiet, &q, text, 1) != 0) {
        return 0;
    }
    uint64_t index = debros_wait(t->node, &q.req.base) == 0 ? q.req.index : 0;
    debros_release(t->node, &q.req.base);
    return index;
}

/* The namespace of the backup may have moved since, and its new log may be further. So
 * the indexes in `out` are its present ones. False: it does not answer. */
static bool ask_source(struct dbr_backup_origin *out, const struct dbr_talk *t)
{
    struct dbr_restore_place source = {.ns = out->ns, .partitions = out->partitions};
    bool answers = source.partitions == 0 || strlen(source.ns) <= DBR_PARENT_NAME_MAX;
    for (uint32_t i = 0; answers && (i == 0 || i < source.partitions); i++) {
        source.number = i;
        out->indexes[i] = ask_index(t, &source);
        answers = out->indexes[i] != 0;
    }
    return answers;
}

static bool all_rise(const struct dbr_talk *t, const struct dbr_backup_origin *from,
                     const debros_status *status, const debros_ns_info *info)
{
    struct dbr_restore_place to = {.ns = t->ns,
                                   .cluster_id = status->cluster_id,
                                   .system_index = status->commit_index};
    if (dbr_partitions_are_valid(info->n_partitions) &&
        strlen(t->ns) <= DBR_PARENT_NAME_MAX) {
        to.partitions = (uint32_t)info->n_partitions;
    }
    struct dbr_backup_origin now = *from;
    bool is_beside = is_same_cluster(from->cluster_id, to.cluster_id) &&
                     (strcmp(from->ns, to.ns) != 0 || from->partitions != to.partitions);
    bool rise = !is_beside || ask_source(&now, t);
    for (; rise && (to.number == 0 || to.number < to.partitions); to.number++) {
        to.group = to.partitions != 0 ? info->partition_groups[to.number] : info->group;
        to.index = ask_index(t, &to);
        rise = dbr_restore_numbers_rise(from, &to) && dbr_restore_numbers_rise(&now, &to);
    }
    return rise;
}

bool dbr_restore_numbers_may_fall(const struct dbr_talk *t, const struct dbr_unload *from)
{
    struct dbr_backup_origin origin;
    int err = dbr_unload_origin(&origin, from);
    if (err != 0) {
        return err != DEBROS_ENOTFOUND;
    }
    debros_net net = {.base.timeout = t->backup->timeout};
    debros_ns show = {.base.timeout = t->backup->timeout, .ns = t->ns};
    err = debros_status_get(t->node, &net, NULL);
    err = err != 0 ? err : debros_wait(t->node, &net.base);
    err = err != 0 ? err : debros_ns_show(t->node, &show, NULL);
    err = err != 0 ? err : debros_wait(t->node, &show.base);
    bool rise = err == 0 && all_rise(t, &origin, net.status, show.info);
    debros_release(t->node, &show.base);
    debros_release(t->node, &net.base);
    return !rise;
}
