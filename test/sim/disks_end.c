/* After the faults nobody asks for anything, so only scrubbing finds what is left. */
#include <stdio.h>

#include "base/reader.h"
#include "disks.h"
#include "files/path.h"
#include "frame/frame.h"
#include "frame/groups.h"
#include "group/status.h"
#include "vfs/page.h"

#define HEAL_MS  120000
#define CALM_MS  (2 * DISKS_SCRUB_MS + 1000)
#define LOOK_MS  250
#define START_MS 1200
#define FILES    128
#define FILE_MAX (16U << 20U)

struct file {
    int node;
    uint32_t group;
    const char *ns;
    char path[DBR_PATH_MAX];
};

/* NULL: it has no fault that it knows of. */
static const char *fault_of(const struct dbr_group *group)
{
    struct dbr_replica_status status;
    dbr_group_replica_status(group, &status);
    if (status.damage->n_pages + status.damage->n_differing > 0) {
        return status.damage->what;
    }
    if (status.damage->has_fork) {
        return "it has met a fork";
    }
    return status.differs[0] != '\0' ? status.differs : NULL;
}

static const char *lag_of(const struct sim_world *w, const struct dbr_group *group)
{
    struct dbr_consensus_status own;
    struct dbr_consensus_status of_leader;
    struct dbr_replica_status replica;
    uint32_t id = dbr_group_id(group);
    int leader = sim_group_leader(w, id);
    if (leader < 0) {
        return "a group has no leader";
    }
    dbr_group_raft_status(dbr_groups_find(w->nodes[leader].core, id), &of_leader);
    dbr_group_raft_status(group, &own);
    dbr_group_replica_status(group, &replica);
    return own.commit_index != of_leader.last_index ||
                   replica.applied < replica.handed_over
               ? "a replica is behind"
               : NULL;
}

static const char *unhealed(const struct sim_world *w, int *node)
{
    bool has_lost = false;
    for (*node = 0; *node < w->config.n_nodes; ++*node) {
        has_lost = has_lost || w->nodes[*node].is_lost;
        if (w->nodes[*node].is_lost) {
            continue;
        }
        if (!sim_is_usable(w, *node)) {
            return "it does not run";
        }
        DBR_FOREACH_GROUP(group, w->nodes[*node].core)
        {
            const char *why =
                fault_of(group) != NULL ? fault_of(group) : lag_of(w, group);
            if (why != NULL) {
                return why;
            }
        }
    }
    *node = sim_group_leader(w, 0);
    if (has_lost) {
        return NULL; /* a group can lack a member for its third replica */
    }
    return w->nodes[*node].core->access->has_moves ? "a move does not end"
                                                   : sim_unsettled(w);
}

static void wait_for_calm(struct disks *d, dbr_time calm_ms)
{
    dbr_time end = d->w.now + HEAL_MS;
    for (dbr_time since = d->w.now; d->w.now < since + calm_ms && disks_is_good(d);) {
        int node = 0;
        disks_pass(d, LOOK_MS, false);
        const char *why = unhealed(&d->w, &node);
        since = why != NULL ? d->w.now : since;
        if (why != NULL && d->w.now > end) {
            sim_fail(&d->w, "not healed: n%d: %s", node, why);
        }
    }
}

/* Adds the databases that this replica must have. */
static size_t list_files(struct file *files, size_t n, const struct sim_world *w,
                         int node, const struct dbr_group *group)
{
    uint32_t id = dbr_group_id(group);
    char folder[48] = "";
    if (id != 0) {
        (void)snprintf(folder, sizeof(folder), "groups/%u-%llu/", id,
                       (unsigned long long)dbr_group_server(group));
    }
    for (int i = 0; i <= DISKS_SPACES && n < FILES; i++) {
        const char *ns = i < DISKS_SPACES ? disks_spaces[i] : DBR_SQL_SYSTEM_NAMESPACE;
        if (i == DISKS_SPACES || sim_group_of(w, ns) == id) {
            files[n] = (struct file){.node = node, .group = id, .ns = ns};
            (void)snprintf(files[n++].path, DBR_PATH_MAX, "%sdb/%s.db", folder, ns);
        }
    }
    return n;
}

/* The file of another database can be longer. What is behind the last page stays until
 * the next checkpoint or start, and nobody reads it. */
static size_t used_bytes(struct sim_world *w, int node, const uint8_t *data, size_t len)
{
    enum { AT_PAGE_COUNT = 28 };
    struct dbr_reader header;
    dbr_reader_init(&header, dbr_bytes(data, len));
    (void)dbr_reader_bytes(&header, AT_PAGE_COUNT);
    size_t used = (size_t)dbr_reader_be32(&header) * DBR_PAGE_SIZE;
    const struct disks *d = DBR_CONTAINER_OF(w, struct disks, w);
    return d->members[node].had_other_database && used < len ? used : len;
}

static void compare(struct sim_world *w, const struct file *a, const struct file *b)
{
    struct dbr_buf own = {0};
    size_t len = 0;
    const uint8_t *other = sim_disk_data(w->nodes[b->node].disk, b->path, &len);
    int err =
        dbr_fs_read_file(sim_disk_fs(w->nodes[a->node].disk), a->path, &own, FILE_MAX);
    len = used_bytes(w, b->node, other, len);
    own.len = used_bytes(w, a->node, own.data, own.len);
    if (err != 0 || own.len == 0 || own.len != len || len % DBR_PAGE_SIZE != 0) {
        sim_fail(w, "damage left: %s of n%d has %zu bytes (%s), and %zu at n%d", a->path,
                 a->node, own.len, debros_err_name(err), len, b->node);
        len = 0;
    }
    for (size_t at = 0; at < len; at += DBR_PAGE_SIZE) {
        uint32_t number = (uint32_t)(at / DBR_PAGE_SIZE) + 1;
        if (!dbr_page_ok(own.data + at, number) ||
            memcmp(own.data + at, other + at, DBR_PAGE_SIZE) != 0) {
            sim_fail(w, "damage left: page %u of %s, at n%d or n%d", number, a->path,
                     a->node, b->node);
        }
    }
    dbr_buf_finish(&own);
}

static void stop_and_compare(struct sim_world *w)
{
    static struct file files[FILES];
    size_t n = 0;
    for (int i = 0; i < w->config.n_nodes; i++) {
        if (!w->nodes[i].is_lost) {
            DBR_FOREACH_GROUP(group, w->nodes[i].core)
            {
                n = list_files(files, n, w, i, group);
            }
        }
    }
    for (int i = 0; i < w->config.n_nodes; i++) {
        sim_close_node(w, i);
    }
    for (size_t i = 0; i < n; i++) {
        const struct file *first = files;
        while (first->group != files[i].group || strcmp(first->ns, files[i].ns) != 0) {
            first++;
        }
        compare(w, &files[i], first);
    }
}

/* The other files of a bad disk count only at a start. */
static void start_again(struct disks *d, int node)
{
    struct dbr_replica_status status;
    sim_start_node(&d->w, node);
    disks_pass(d, START_MS, false);
    if (!sim_is_usable(&d->w, node)) {
        return;
    }
    DBR_FOREACH_GROUP(group, d->w.nodes[node].core)
    {
        dbr_group_replica_status(group, &status);
        if (status.damage->n_found > 0) {
            sim_fail(&d->w, "damage left: a start of n%d finds: %s", node,
                     status.damage->what);
        }
    }
    sim_close_node(&d->w, node);
}

static void find_copy(struct disks *d, int node)
{
    const char *path = NULL;
    for (size_t i = 0; (path = sim_disk_path(d->w.nodes[node].disk, i)) != NULL; i++) {
        if (strcmp(path, "db/old.db") == 0 || strstr(path, "/old.db.foreign-") != NULL) {
            return;
        }
    }
    sim_fail(&d->w, "n%d has deleted the copy of a person", node);
}

void disks_check_end(struct disks *d)
{
    disks_load_drain(d);
    wait_for_calm(d, CALM_MS);
    d->may_refuse = false;
    disks_read_all(d);
    wait_for_calm(d, LOOK_MS);
    if (disks_is_good(d)) {
        stop_and_compare(&d->w);
    }
    for (int i = 0; i < d->w.config.n_nodes && disks_is_good(d); i++) {
        if (d->w.nodes[i].has_bad_disk) {
            start_again(d, i);
        }
        if (d->members[i].has_copy) {
            find_copy(d, i);
        }
    }
}
