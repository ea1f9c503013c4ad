#include "requests/metrics/namespaces.h"

#include <string.h>

#include "access/partitions.h"
#include "base/bytes.h"

#define FULL_SCORE 10000U /* of a namespace at its limit */

bool dbr_metrics_may_read(const struct dbr_access *access,
                          const struct dbr_caller *caller, const char *ns)
{
    return caller->kind != DBR_CALLER_TENANT ||
           (dbr_access_rights(access, &caller->peer, dbr_bytes_str(ns)) &
            DBR_RIGHT_READ) != 0;
}

static bool is_before(const struct dbr_ranked *a, const struct dbr_ranked *b)
{
    return a->score != b->score ? a->score > b->score : strcmp(a->ns, b->ns) < 0;
}

static void rank(struct dbr_ranking *ranking, const struct dbr_ranked *item)
{
    size_t at = 0;
    for (size_t end = ranking->n; at < end;) {
        size_t middle = (at + end) / 2;
        if (is_before(item, &ranking->items[middle])) {
            end = middle;
        } else {
            at = middle + 1;
        }
    }
    if (at < DBR_METRICS_NAMESPACES) {
        ranking->n += ranking->n < DBR_METRICS_NAMESPACES;
        memmove(ranking->items + at + 1, ranking->items + at,
                (ranking->n - at - 1) * sizeof(*item));
        ranking->items[at] = *item;
    }
}

/* Removes from `fullest` what `largest` has too. */
static void drop_doubles(struct dbr_metrics_namespaces *out)
{
    size_t n = 0;
    for (size_t i = 0; i < out->fullest.n; i++) {
        struct dbr_ranked by_size = out->fullest.items[i];
        by_size.score = by_size.value;
        if (is_before(&out->largest.items[out->largest.n - 1], &by_size)) {
            out->fullest.items[n++] = out->fullest.items[i];
        }
    }
    out->fullest.n = n;
}

/* The databases also have files of dropped namespaces, and of _system. */
static bool is_shown(const struct dbr_access *access, const struct dbr_caller *caller,
                     const struct dbr_access_namespace *ns)
{
    return ns != NULL && ns->created != 0 && !ns->is_partition &&
           dbr_metrics_may_read(access, caller, ns->name);
}

static void rank_size(struct dbr_metrics_namespaces *out, struct dbr_ranked item)
{
    item.score = item.value;
    rank(&out->largest, &item);
    if (item.limit != 0) {
        item.score = item.value * FULL_SCORE / item.limit;
        rank(&out->fullest, &item);
    }
}

/* Adds up what this member has of `parent`. One full partition refuses writes. So the
 * limit is the sum at which the fullest one is full, if all grow evenly. */
static void rank_with_partitions(struct dbr_metrics_namespaces *out, const char *parent,
                                 const struct dbr_ns_usage *usage, size_t n_usage)
{
    struct dbr_ranked item = {.ns = parent};
    size_t len = strlen(parent);
    double fullest = 0;
    for (const struct dbr_ns_usage *u = usage; u != NULL && u < usage + n_usage; u++) {
        if (strncmp(u->ns, parent, len) == 0 &&
            (u->ns[len] == '\0' || u->ns[len] == DBR_PARTITION_MARK)) {
            double share = u->limit != 0 ? (double)u->size / (double)u->limit : 0;
            fullest = share > fullest ? share : fullest;
            item.value += u->size;
        }
    }
    if (fullest > 0) {
        double limit = (double)item.value / fullest;
        item.limit = limit < (double)INT64_MAX ? (uint64_t)limit : INT64_MAX;
    }
    if (item.value != 0) {
        rank_size(out, item);
    }
}

void dbr_metrics_namespaces_choose(struct dbr_metrics_namespaces *out,
                                   const struct dbr_access *access,
                                   const struct dbr_caller *caller,
                                   const struct dbr_ns_usage *usage, size_t n_usage)
{
    for (const struct dbr_access_namespace *ns = access->namespaces; ns != NULL;
         ns = ns->hh.next) {
        if (!is_shown(access, caller, ns)) {
            continue;
        }
        out->n_readable++;
        if (ns->partitions != 0) {
            rank_with_partitions(out, ns->name, usage, n_usage);
        }
        if (ns->last_backup != 0) {
            rank(&out->backups,
                 &(struct dbr_ranked){.ns = ns->name,
                                      .score = UINT64_MAX - ns->last_backup,
                                      .value = ns->last_backup});
        }
    }
    for (size_t i = 0; i < n_usage; i++) {
        const struct dbr_access_namespace *ns =
            dbr_access_namespace(access, dbr_bytes_str(usage[i].ns));
        if (is_shown(access, caller, ns) && ns->partitions == 0) {
            rank_size(out, (struct dbr_ranked){.ns = usage[i].ns,
                                               .value = usage[i].size,
                                               .limit = usage[i].limit});
        }
    }
    drop_doubles(out);
}
