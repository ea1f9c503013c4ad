#include "access/access.h"

#include "access/partitions.h"
#include "base/alloc.h"
#include "base/detail.h"
#include "base/reader.h"

#define FEW_GRANTS 8 /* of a key: they need no hash table */

enum { COLUMN_KIND, COLUMN_NAME, COLUMN_VALUE, N_COLUMNS };

static struct dbr_access_key *find_key(const struct dbr_access *access,
                                       const struct dbr_peer_id *peer)
{
    struct dbr_access_key *key;
    HASH_FIND(hh, access->keys, peer, sizeof(*peer), key);
    return key;
}

static struct dbr_access_namespace *find_namespace(const struct dbr_access *access,
                                                   debros_bytes name)
{
    struct dbr_access_namespace *ns = NULL;
    if (name.len > 0) {
        HASH_FIND(hh, access->namespaces, name.data, name.len, ns);
    }
    return ns;
}

static bool is_text(debros_bytes bytes, const char *text)
{
    return dbr_bytes_equal(bytes, dbr_bytes_str(text));
}

static struct dbr_grant *find_grant(const struct dbr_access_key *key, debros_bytes ns)
{
    struct dbr_grant *grant = key != NULL && ns.len > 0 ? key->grants : NULL;
    if (grant != NULL && key->by_ns != NULL) {
        HASH_FIND(hh, key->by_ns, ns.data, ns.len, grant);
        return grant;
    }
    while (grant != NULL && !is_text(ns, grant->ns)) {
        grant = grant->next;
    }
    return grant;
}

/* ---- Reading the rows; false and NULL mean out of memory ----------------------------
 */

static const char *copy(struct dbr_access *access, debros_bytes text)
{
    return dbr_arena_strndup(&access->arena, (const char *)text.data, text.len);
}

static struct dbr_access_key *add_key(struct dbr_access *access,
                                      const struct dbr_peer_id *peer)
{
    struct dbr_access_key *key = find_key(access, peer);
    if (key != NULL) {
        return key;
    }
    key = dbr_arena_calloc(&access->arena, 1, sizeof(*key));
    if (key == NULL) {
        return NULL;
    }
    key->peer = *peer;
    HASH_ADD(hh, access->keys, peer, sizeof(key->peer), key);
    return dbr_hash_added(key) ? key : NULL;
}

static struct dbr_access_namespace *add_namespace(struct dbr_access *access,
                                                  debros_bytes name)
{
    struct dbr_access_namespace *ns = find_namespace(access, name);
    if (ns != NULL) {
        return ns;
    }
    ns = dbr_arena_calloc(&access->arena, 1, sizeof(*ns));
    if (ns == NULL || (ns->name = copy(access, name)) == NULL) {
        return NULL;
    }
    HASH_ADD_KEYPTR(hh, access->namespaces, ns->name, name.len, ns);
    return dbr_hash_added(ns) ? ns : NULL;
}

static bool add_operator(struct dbr_access *access, debros_bytes id)
{
    struct dbr_peer_id peer;
    if (dbr_peer_id_parse(&peer, (const char *)id.data, id.len) != 0) {
        return true;
    }
    struct dbr_access_key *key = add_key(access, &peer);
    if (key != NULL) {
        key->is_operator = true;
    }
    return key != NULL;
}

uint64_t dbr_access_expiry_of(debros_bytes roles)
{
    struct dbr_reader digits;
    uint64_t time = 0;
    dbr_reader_init(&digits, roles);
    (void)dbr_reader_until(&digits, '@');
    for (uint8_t c = dbr_reader_u8(&digits);
         c >= '0' && c <= '9' && time < INT64_MAX / 10; c = dbr_reader_u8(&digits)) {
        time = 10 * time + (uint8_t)(c - '0');
    }
    return time;
}

/* It has no rights yet. */
static struct dbr_grant *new_grant(struct dbr_access *access,
                                   const struct dbr_peer_id *peer, debros_bytes ns)
{
    struct dbr_access_key *key = add_key(access, peer);
    struct dbr_grant *grant = dbr_arena_alloc(&access->arena, sizeof(*grant));
    const char *name = copy(access, ns);
    if (key == NULL || grant == NULL || name == NULL) {
        return NULL;
    }
    *grant = (struct dbr_grant){.next = key->grants, .ns = name, .by = ""};
    key->grants = grant;
    bool is_hashed = ++key->n_grants > FEW_GRANTS || key->by_ns != NULL;
    for (struct dbr_grant *g = grant; is_hashed && g != NULL && !dbr_hash_added(g);
         g = g->next) {
        HASH_ADD_KEYPTR(hh, key->by_ns, g->ns, strlen(g->ns), g);
        if (!dbr_hash_added(g)) {
            return NULL;
        }
    }
    return grant;
}

static void note_expiry(struct dbr_access *access, const struct dbr_grant *grant)
{
    if (access->first_expiry == 0 || dbr_grant_has_expired(grant, access->first_expiry)) {
        access->first_expiry = grant->expires;
    }
}

static bool add_grant(struct dbr_access *access, debros_bytes ns, debros_bytes id,
                      const debros_value *row, size_t n_bytes)
{
    struct dbr_peer_id peer;
    struct dbr_reader fields;
    uint32_t rights;
    dbr_reader_init(&fields, row[COLUMN_VALUE].as.bytes);
    debros_bytes roles = dbr_reader_until(&fields, ' ');
    (void)dbr_roles_parse(&rights, roles);
    (void)dbr_reader_until(&fields, ' '); /* since when */
    if ((rights == 0 && row[COLUMN_KIND].as.integer == DBR_ACCESS_GRANT) ||
        dbr_peer_id_parse(&peer, (const char *)id.data, id.len) != 0) {
        return true;
    }
    struct dbr_grant *grant = new_grant(access, &peer, ns);
    if (grant == NULL || rights == 0) {
        return grant != NULL;
    }
    grant->rights = rights;
    grant->by = copy(access, dbr_reader_until(&fields, ' '));
    grant->expires = dbr_access_expiry_of(roles);
    grant->n_bytes = n_bytes;
    note_expiry(access, grant);
    return grant->by != NULL;
}

static bool add_number(struct dbr_access *access, debros_bytes name, debros_bytes setting,
                       uint64_t value, size_t n_bytes)
{
    struct dbr_access_namespace *ns = add_namespace(access, name);
    if (ns == NULL) {
        return false;
    }
    ns->n_bytes += n_bytes;
    if (is_text(setting, "created")) {
        ns->created = value;
    } else if (is_text(setting, "dropped")) {
        ns->dropped = value;
    } else if (is_text(setting, "erasing")) {
        ns->erasing = value;
    } else if (is_text(setting, "read_only")) {
        ns->read_only = value;
    } else if (is_text(setting, "rqlite_no_foreign_keys")) {
        ns->rqlite_no_foreign_keys = value != 0;
    } else if (is_text(setting, "backup")) {
        ns->backup = value;
    } else if (is_text(setting, "last_backup")) {
        ns->last_backup = value;
    } else if (is_text(setting, "moves_to")) {
        ns->moves_to = (uint32_t)value;
        access->has_moves = true;
    } else if (is_text(setting, "moving")) {
        ns->moving = value;
    } else if (is_text(setting, "moved")) {
        ns->moved = access->has_moves = true;
    } else if (is_text(setting, "partitions") && dbr_partitions_are_valid(value)) {
        ns->partitions = (uint32_t)value;
        access->has_partitions = true;
    } else {
        (void)dbr_limits_put(&ns->limits, setting, value);
    }
    return true;
}

static bool add_group(struct dbr_access *access, debros_bytes name, uint64_t group,
                      size_t n_bytes)
{
    struct dbr_access_namespace *ns = add_namespace(access, name);
    if (ns != NULL) {
        ns->group = (uint32_t)group;
        ns->n_bytes += n_bytes;
    }
    return ns != NULL;
}

static void add_mark(struct dbr_access *access, debros_bytes key, uint64_t value)
{
    if (is_text(key, "groups")) {
        access->has_groups = true;
    } else if (is_text(key, "copied")) {
        access->copied = value;
    } else if (is_text(key, "archived_until")) {
        access->archived_until = value;
    } else if (is_text(key, "archive_interval")) {
        access->archive_interval = value;
    } else if (is_text(key, "rules")) {
        access->feature_level = (uint32_t)value;
    } else if (is_text(key, "open")) {
        access->is_open = true;
    } else if (is_text(key, "clock")) {
        access->clock_ms = value;
    } else if (is_text(key, "gone")) {
        access->has_moves = true;
    }
}

static bool add_row(struct dbr_access *access, const debros_value *row)
{
    const debros_value *value = &row[COLUMN_VALUE];
    struct dbr_reader name;
    if (row[COLUMN_KIND].type != DEBROS_INTEGER || row[COLUMN_NAME].type != DEBROS_TEXT) {
        return true;
    }
    dbr_reader_init(&name, row[COLUMN_NAME].as.bytes);
    debros_bytes first = dbr_reader_until(&name, ':');
    debros_bytes second = dbr_reader_until(&name, ':');
    uint64_t number = value->type == DEBROS_INTEGER ? (uint64_t)value->as.integer : 0;
    size_t n_bytes = N_COLUMNS * sizeof(*row) + row[COLUMN_NAME].as.bytes.len +
                     (value->type == DEBROS_TEXT ? value->as.bytes.len : 0);
    access->n_bytes += n_bytes;
    switch (row[COLUMN_KIND].as.integer) {
    case DBR_ACCESS_OPERATOR:
        return add_operator(access, first);
    case DBR_ACCESS_GRANT:
    case DBR_ACCESS_CHANGED_GRANT:
        return value->type != DEBROS_TEXT ||
               add_grant(access, first, second, row, n_bytes);
    case DBR_ACCESS_SETTING:
        return add_number(access, first, second, number, n_bytes);
    case DBR_ACCESS_NAMESPACE:
        return add_number(access, first, dbr_bytes_str("created"), number, n_bytes);
    case DBR_ACCESS_GROUP:
        return add_group(access, first, number, n_bytes);
    case DBR_ACCESS_MARK:
        add_mark(access, first, number);
        return true;
    default:
        return true;
    }
}

static void pass_on_settings(struct dbr_access *access)
{
    for (struct dbr_access_namespace *ns = access->namespaces; ns != NULL;
         ns = ns->hh.next) {
        const struct dbr_access_namespace *parent =
            find_namespace(access, dbr_partition_parent(dbr_bytes_str(ns->name)));
        ns->is_partition = parent != ns;
        if (ns->is_partition && parent != NULL) {
            ns->partitions = parent->partitions;
            ns->read_only = parent->read_only;
            ns->limits = parent->limits;
        }
    }
}

/* The partitions of a dropped namespace are not listed, and still have their files. */
static uint32_t count_listed(const struct dbr_access_namespace *ns)
{
    return ns->created != 0 ? 1 : ns->dropped != 0 ? 1 + ns->partitions : 0;
}

struct dbr_access *dbr_access_create(const debros_result *rows, uint64_t index)
{
    struct dbr_access *access = dbr_calloc(1, sizeof(*access));
    if (access == NULL) {
        return NULL;
    }
    access->index = index;
    access->is_current = true;
    dbr_arena_init(&access->arena, 0);
    for (size_t i = 0; rows->n_columns == N_COLUMNS && i < rows->n_rows; i++) {
        if (!add_row(access, &rows->cells[i * N_COLUMNS])) {
            dbr_access_destroy(access);
            return NULL;
        }
    }
    if (access->has_partitions) {
        pass_on_settings(access);
    }
    for (const struct dbr_access_namespace *ns = access->namespaces; ns != NULL;
         ns = ns->hh.next) {
        access->n_listed += count_listed(ns);
    }
    return access;
}

/* ---- Patches. What they replace stays in the arena: see DBR_JOURNAL_RENEW ---------- */

static void remove_grant(struct dbr_access *access, struct dbr_access_key *key,
                         struct dbr_grant *grant)
{
    struct dbr_grant **link = &key->grants;
    while (*link != grant) {
        link = &(*link)->next;
    }
    *link = grant->next;
    if (key->by_ns != NULL) {
        HASH_DELETE(hh, key->by_ns, grant);
    }
    if (--key->n_grants == 0 && !key->is_operator) {
        HASH_DELETE(hh, access->keys, key);
    }
}

static bool swap_grant(struct dbr_access *access, const struct dbr_peer_id *peer,
                       struct dbr_grant *change)
{
    debros_bytes ns = dbr_bytes_str(change->ns);
    struct dbr_grant *grant = find_grant(find_key(access, peer), ns);
    const char *by = copy(access, dbr_bytes_str(change->by));
    if (by == NULL || (grant == NULL && (grant = new_grant(access, peer, ns)) == NULL)) {
        return false;
    }
    const struct dbr_grant old = *grant;
    access->n_bytes += change->n_bytes - old.n_bytes;
    grant->rights = change->rights;
    grant->by = by;
    grant->expires = change->expires;
    grant->n_bytes = change->n_bytes;
    change->rights = old.rights;
    change->expires = old.expires;
    note_expiry(access, grant);
    if (grant->rights == 0) {
        remove_grant(access, find_key(access, peer), grant);
    }
    return true;
}

static void find_first_expiry(struct dbr_access *access)
{
    access->first_expiry = 0;
    for (struct dbr_access_key *key = access->keys; key != NULL; key = key->hh.next) {
        for (const struct dbr_grant *g = key->grants; g != NULL; g = g->next) {
            note_expiry(access, g);
        }
    }
}

static bool swap_grants(struct dbr_access *access, struct dbr_access *patch)
{
    bool has_lost_first = false;
    for (struct dbr_access_key *key = patch->keys; key != NULL; key = key->hh.next) {
        for (struct dbr_grant *g = key->grants; g != NULL; g = g->next) {
            if (!swap_grant(access, &key->peer, g)) {
                return false;
            }
            has_lost_first |= dbr_grant_has_expired(g, access->first_expiry);
        }
    }
    if (has_lost_first) {
        find_first_expiry(access);
    }
    return true;
}

bool dbr_access_patch(struct dbr_access *access, struct dbr_access *patch)
{
    access->is_current = access->is_current && swap_grants(access, patch);
    access->index = patch->index;
    for (const struct dbr_access_namespace *from = patch->namespaces;
         from != NULL && access->is_current; from = from->hh.next) {
        struct dbr_access_namespace *ns =
            add_namespace(access, dbr_bytes_str(from->name));
        access->is_current = ns != NULL;
        if (ns != NULL) {
            struct dbr_access_namespace changed = *from;
            changed.hh = ns->hh;
            changed.name = ns->name;
            access->n_listed += count_listed(from) - count_listed(ns);
            access->n_bytes += from->n_bytes - ns->n_bytes;
            *ns = changed;
        }
    }
    access->copied = access->is_current ? patch->copied : access->copied;
    return access->is_current;
}

void dbr_access_finish(struct dbr_access *access)
{
    for (struct dbr_access_key *key = access->keys; key != NULL; key = key->hh.next) {
        HASH_CLEAR(hh, key->by_ns);
    }
    HASH_CLEAR(hh, access->keys);
    HASH_CLEAR(hh, access->namespaces);
    dbr_arena_finish(&access->arena);
}

void dbr_access_destroy(struct dbr_access *access)
{
    if (access != NULL) {
        dbr_access_finish(access);
        dbr_free(access);
    }
}

/* ---- Questions --------------------------------------------------------------------- */

const struct dbr_access_key *dbr_access_key(const struct dbr_access *access,
                                            const struct dbr_peer_id *peer)
{
    return find_key(access, peer);
}

const struct dbr_access_namespace *dbr_access_namespace(const struct dbr_access *access,
                                                        debros_bytes name)
{
    return find_namespace(access, name);
}

uint32_t dbr_access_group(const struct dbr_access *access, debros_bytes name)
{
    const struct dbr_access_namespace *ns = find_namespace(access, name);
    return ns != NULL && ns->created != 0 ? ns->group : 0;
}

uint64_t dbr_access_limit(const struct dbr_access *access, debros_bytes ns,
                          enum dbr_limit limit)
{
    const struct dbr_access_namespace *found = find_namespace(access, ns);
    return dbr_limits_value(found != NULL ? &found->limits : NULL, limit);
}

const struct dbr_grant *dbr_access_grant(const struct dbr_access *access,
                                         const struct dbr_peer_id *peer, const char *ns)
{
    return find_grant(find_key(access, peer), dbr_bytes_str(ns));
}

static uint32_t rights_of(const struct dbr_access *access, const struct dbr_grant *grant)
{
    bool counts = grant != NULL && !dbr_grant_has_expired(grant, access->time);
    return counts ? grant->rights : 0;
}

bool dbr_access_admits(const struct dbr_access *access, const struct dbr_peer_id *client)
{
    const struct dbr_access_key *key = find_key(access, client);
    const struct dbr_grant *grant = key != NULL ? key->grants : NULL;
    while (grant != NULL && rights_of(access, grant) == 0) {
        grant = grant->next;
    }
    return grant != NULL || (key != NULL && key->is_operator);
}

uint32_t dbr_access_rights(const struct dbr_access *access,
                           const struct dbr_peer_id *client, debros_bytes ns)
{
    const struct dbr_access_key *key = find_key(access, client);
    if (key == NULL) {
        return 0;
    }
    if (key->is_operator) {
        return DBR_RIGHTS_ALL;
    }
    return rights_of(access, find_grant(key, dbr_partition_parent(ns))) |
           rights_of(access, find_grant(key, dbr_bytes_str(DBR_ALL_NAMESPACES)));
}

int dbr_access_check(const struct dbr_access *access, const struct dbr_caller *caller,
                     uint32_t needs, debros_bytes ns, const char *what,
                     debros_detail *why)
{
    if (caller->kind == DBR_CALLER_MEMBER) {
        return 0;
    }
    if (caller->kind == DBR_CALLER_OPERATOR && find_key(access, &caller->peer) == NULL) {
        dbr_detail_set(
            why, DEBROS_EACCES,
            "the cluster has removed the key of this client: use another admin key");
        return dbr_detail_reason(why, DEBROS_REASON_UNKNOWN_KEY, DEBROS_EACCES);
    }
    return dbr_roles_check(dbr_access_rights(access, &caller->peer, ns), needs,
                           dbr_partition_parent(ns), what, why);
}

bool dbr_access_has_lost(const struct dbr_access *before, const struct dbr_access *after,
                         const struct dbr_peer_id *client)
{
    const struct dbr_access_key *key = find_key(before, client);
    if (key == NULL) {
        return false;
    }
    for (const struct dbr_grant *g = key->grants; g != NULL; g = g->next) {
        uint32_t left = dbr_access_rights(after, client, dbr_bytes_str(g->ns));
        if ((rights_of(before, g) & ~left) != 0) {
            return true;
        }
    }
    return key->is_operator &&
           dbr_access_rights(after, client, dbr_bytes_str(DBR_ALL_NAMESPACES)) !=
               DBR_RIGHTS_ALL;
}
