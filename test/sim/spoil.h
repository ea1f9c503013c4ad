/* Faults at chosen places of the namespace "shop" (tenant.h). */
#ifndef SIM_SPOIL_H
#define SIM_SPOIL_H

#include "sim/tenant.h"

#include "files/path.h"
#include "frame/frame.h"
#include "group/status.h"

#define SPOIL_MARK  "a frail row"
#define SPOIL_TABLE "CREATE TABLE frail AS SELECT 7 AS n, '" SPOIL_MARK "' AS mark"

/* Afterwards the pages are in the database files, and in no log, WAL or cache. */
static inline void spoil_prepare(struct fixture *f)
{
    for (int i = 0; i < 60; i++) {
        assert_int_equal(tenant_sql(f, 0, DBR_REQUEST_EXEC, "shop", "DELETE FROM t"), 0);
        assert_int_equal(tenant_sql(f, 0, DBR_REQUEST_EXEC, "default", "DELETE FROM t"),
                         0);
    }
    for (int node = 0; node < f->client; node++) {
        sim_crash_node(&f->world, node, false);
        sim_start_node(&f->world, node);
    }
    tenant_wait(f, 6000);
}

/* Flips a bit of each SPOIL_MARK in the file, and returns their number. */
static inline size_t spoil_marked(struct fixture *f, int node, const char *path)
{
    size_t len = 0;
    size_t n = 0;
    uint8_t *data = sim_disk_data(f->world.nodes[node].disk, path, &len);
    for (size_t at = 0; data != NULL && at + sizeof(SPOIL_MARK) <= len; at++) {
        if (memcmp(data + at, SPOIL_MARK, sizeof(SPOIL_MARK) - 1) == 0) {
            data[at] ^= 1U;
            n++;
        }
    }
    return n;
}

/* Stops the node, and removes a database with its WAL. */
static inline void spoil_remove(struct fixture *f, int node, const char *path)
{
    char wal[DBR_PATH_MAX];
    struct dbr_fs *fs = sim_disk_fs(f->world.nodes[node].disk);
    sim_crash_node(&f->world, node, true);
    sim_disk_revive(f->world.nodes[node].disk);
    dbr_path_format(wal, "%s-wal", path);
    assert_int_equal(fs->ops->remove(fs, path), 0);
    (void)fs->ops->remove(fs, wal);
}

/* Of group 0. */
static inline const struct dbr_damage *spoil_damage(struct fixture *f, int node)
{
    struct dbr_replica_status status;
    dbr_group_replica_status(f->world.nodes[node].core->group, &status);
    return status.damage;
}

#endif
