#include "store/write/shadow_list.h"

#include <stdlib.h>

#include "base/alloc.h"

#define SETUP                                                                            \
    "PRAGMA main.locking_mode = NORMAL; PRAGMA main.cache_size = 128; PRAGMA "           \
    "schema_version"
#define KEEP_MS 1000 /* after its last use, before another namespace may have it */

static struct dbr_shadow **find(struct dbr_store *store, const struct dbr_namespace *ns)
{
    struct dbr_shadow **at = &store->shadows;
    while (*at != NULL && (*at)->ns != ns) {
        at = &(*at)->next;
    }
    return at;
}

struct dbr_shadow *dbr_shadow_find(struct dbr_store *store,
                                   const struct dbr_namespace *ns)
{
    return *find(store, ns);
}

void dbr_shadow_close(struct dbr_store *store, const struct dbr_namespace *ns)
{
    struct dbr_shadow **at = find(store, ns);
    struct dbr_shadow *shadow = *at;
    if (shadow != NULL) {
        *at = shadow->next;
        dbr_db_close(shadow->db);
        dbr_arena_finish(&shadow->arena);
        dbr_free(shadow);
    }
}

bool dbr_shadow_has_room(struct dbr_shadow **out, const struct dbr_store *store,
                         int64_t time_ms)
{
    size_t n = 0;
    *out = NULL;
    for (struct dbr_shadow *s = store->shadows; s != NULL; s = s->next, n++) {
        if (*out == NULL && s->ns->hold == NULL &&
            llabs(time_ms - s->used_ms) >= KEEP_MS) {
            *out = s;
        }
    }
    *out = n < DBR_SHADOWS_MAX ? NULL : *out;
    return n < DBR_SHADOWS_MAX || *out != NULL;
}

struct dbr_shadow *dbr_shadow_open(struct dbr_store *store, struct dbr_namespace *ns,
                                   uint32_t schema, int64_t time_ms)
{
    struct dbr_shadow *shadow = NULL;
    dbr_shadow_close(store, ns);
    if (!dbr_shadow_has_room(&shadow, store, time_ms)) {
        return NULL;
    }
    dbr_shadow_close(store, shadow != NULL ? shadow->ns : NULL);
    *find(store, ns) = shadow = dbr_calloc(1, sizeof(*shadow));
    if (shadow == NULL) {
        return NULL;
    }
    shadow->ns = ns;
    shadow->schema = schema;
    const struct dbr_db_options options = {
        .kind = DBR_DB_APPLIER, .is_shadow = true, .dates = ns->db->dates};
    debros_detail unused;
    if (dbr_db_open_with(&shadow->db, store->vfs, ns->checks.checksums.database, &options,
                         &unused) != 0 ||
        dbr_builtin_exec(shadow->db, SETUP) != SQLITE_OK ||
        dbr_shadow_rowids_add_function(shadow->db, &shadow->left) != SQLITE_OK) {
        dbr_shadow_close(store, ns);
        return NULL;
    }
    shadow->db->ns = ns->name;
    return shadow;
}
