#include "runtime/calls/ns_info.h"

#include <stdlib.h>

#include "access/access.h"
#include "base/check.h"
#include "base/reader.h"
#include "cluster/listings.h"
#include "cluster/tenancy.h"
#include "core/request_kinds.h"

static const char *field(struct dbr_arena *arena, struct dbr_reader *reader,
                         uint8_t separator)
{
    debros_bytes text = dbr_reader_until(reader, separator);
    return dbr_arena_strndup(arena, (const char *)text.data, text.len);
}

static int64_t number_field(struct dbr_reader *reader)
{
    char text[24] = "";
    debros_bytes digits = dbr_reader_until(reader, ' ');
    if (digits.len > 0 && digits.len < sizeof(text)) {
        memcpy(text, digits.data, digits.len);
    }
    return strtoll(text, NULL, 10);
}

static const char *roles_of(debros_bytes text)
{
    uint32_t rights;
    (void)dbr_roles_parse(&rights, text);
    return dbr_roles_text(rights);
}

/* These three return false if they are out of memory. */
static bool read_grant(debros_grant *out, struct dbr_arena *arena, struct dbr_reader *key,
                       debros_bytes text)
{
    struct dbr_reader value;
    dbr_reader_init(&value, text);
    out->ns = field(arena, key, ':');
    out->peer = field(arena, key, ':');
    debros_bytes roles = dbr_reader_until(&value, ' ');
    out->roles = roles_of(roles);
    out->expires = (int64_t)dbr_access_expiry_of(roles);
    out->since = number_field(&value);
    out->by = field(arena, &value, ' ');
    out->note = field(arena, &value, '\0');
    return out->ns != NULL && out->peer != NULL && out->by != NULL && out->note != NULL;
}

static bool read_token(debros_token *out, struct dbr_arena *arena, struct dbr_reader *key,
                       debros_bytes text)
{
    struct dbr_reader value;
    dbr_reader_init(&value, text);
    out->ns = field(arena, key, ':');
    out->id = field(arena, key, ':');
    out->roles = roles_of(dbr_reader_until(&value, ' '));
    out->expires = number_field(&value);
    out->uses = (uint64_t)number_field(&value);
    out->by = field(arena, &value, ' ');
    return out->ns != NULL && out->id != NULL && out->by != NULL;
}

static bool read_dropped(debros_dropped_ns *out, struct dbr_arena *arena,
                         struct dbr_reader *key, int64_t time)
{
    out->name = field(arena, key, ':');
    out->dropped = time;
    out->expires = time < INT64_MAX - DBR_UNDROP_S ? time + DBR_UNDROP_S : INT64_MAX;
    return out->name != NULL;
}

/* Each debros_ns_info is the beginning of one. */
struct whole_info {
    debros_ns_info info;
    uint64_t created;
};

uint64_t dbr_ns_info_created(const debros_ns_info *info)
{
    return ((const struct whole_info *)info)->created;
}

static void read_number(debros_ns_info *info, debros_bytes name, int64_t value)
{
    const struct {
        const char *name;
        void *field;
    } numbers[] = {{"size", &info->size},
                   {"tables", &info->tables},
                   {"keys", &info->keys},
                   {"group", &info->group},
                   {"backup", &info->backup_ms},
                   {"last_backup", &info->last_backup},
                   {"created", &((struct whole_info *)info)->created},
                   {"dropped", &info->dropped},
                   {"moves_to", &info->moves_to},
                   {"archived_until", &info->archived_until}};
    for (size_t i = 0; i < DBR_COUNT(numbers); i++) {
        if (dbr_bytes_equal(name, dbr_bytes_str(numbers[i].name))) {
            memcpy(numbers[i].field, &value, sizeof(value));
        }
    }
    if (dbr_bytes_equal(name, dbr_bytes_str("read_only"))) {
        info->read_only = value != 0;
    } else if (dbr_bytes_equal(name, dbr_bytes_str("rqlite_no_foreign_keys"))) {
        info->rqlite_no_foreign_keys = value != 0;
    } else if (dbr_bytes_equal(name, dbr_bytes_str("groups"))) {
        info->auto_groups = value != 0;
    }
}

/* A result while it is read. Each list has room for all rows. */
struct lists {
    debros_ns_info *info;
    debros_grant *grants;
    debros_token *tokens;
    debros_dropped_ns *dropped;
    debros_group *groups;
    debros_replica *replicas;
    size_t n_replicas;
    uint64_t *partition_groups; /* their rows come in order */
    struct dbr_limits limits;
    bool is_shown; /* the rows are about one namespace */
};

static bool read_group(struct lists *to, struct dbr_arena *arena, struct dbr_reader *key,
                       debros_bytes text)
{
    debros_group *group = &to->groups[to->info->n_groups++];
    struct dbr_reader value;
    dbr_reader_init(&value, text);
    group->id = (uint64_t)number_field(key);
    group->state = field(arena, &value, ' ');
    group->n_namespaces = (uint64_t)number_field(&value);
    group->waits = field(arena, &value, '\0');
    group->leader = "";
    group->replicas = &to->replicas[to->n_replicas];
    return group->state != NULL && group->waits != NULL;
}

/* It belongs to the last group. */
static bool read_replica(struct lists *to, struct dbr_arena *arena,
                         struct dbr_reader *key, debros_bytes text)
{
    debros_group *group = &to->groups[to->info->n_groups - 1];
    debros_replica *replica = &to->replicas[to->n_replicas++];
    struct dbr_reader value;
    dbr_reader_init(&value, text);
    replica->number = (uint64_t)number_field(key);
    replica->state = field(arena, &value, ' ');
    int64_t role = number_field(&value);
    replica->role = role > 0 && role <= DEBROS_ROLE_STANDBY ? (enum debros_role)role
                                                            : DEBROS_ROLE_NONE;
    replica->peer = field(arena, &value, ' ');
    replica->should_lead = number_field(&value) != 0;
    group->n_replicas++;
    group->leader = replica->role == DEBROS_ROLE_LEADER ? replica->peer : group->leader;
    return replica->state != NULL && replica->peer != NULL;
}

static bool read_row(struct lists *to, struct dbr_arena *arena, const debros_value *row)
{
    debros_ns_info *info = to->info;
    struct dbr_reader key;
    dbr_reader_init(&key, row[0].as.bytes);
    debros_bytes kind = dbr_reader_until(&key, ':');
    if (row[1].type == DEBROS_TEXT && dbr_bytes_equal(kind, dbr_bytes_str("may"))) {
        return read_grant(&to->grants[info->n_grants++], arena, &key, row[1].as.bytes);
    }
    if (row[1].type == DEBROS_TEXT && dbr_bytes_equal(kind, dbr_bytes_str("token"))) {
        return read_token(&to->tokens[info->n_tokens++], arena, &key, row[1].as.bytes);
    }
    if (row[1].type == DEBROS_TEXT && dbr_bytes_equal(kind, dbr_bytes_str("group"))) {
        return read_group(to, arena, &key, row[1].as.bytes);
    }
    if (row[1].type == DEBROS_TEXT && dbr_bytes_equal(kind, dbr_bytes_str("replica"))) {
        return info->n_groups == 0 || read_replica(to, arena, &key, row[1].as.bytes);
    }
    if (row[1].type == DEBROS_TEXT &&
        dbr_bytes_equal(kind, dbr_bytes_str("leader_zone"))) {
        debros_bytes zone = row[1].as.bytes;
        info->leader_zone = dbr_arena_strndup(arena, (const char *)zone.data, zone.len);
        return info->leader_zone != NULL;
    }
    to->is_shown = to->is_shown || dbr_bytes_equal(kind, dbr_bytes_str("ns"));
    if (row[1].type != DEBROS_INTEGER) {
        return true;
    }
    if (dbr_bytes_equal(kind, dbr_bytes_str("partition"))) {
        to->partition_groups[info->n_partitions++] = (uint64_t)row[1].as.integer;
        return true;
    }
    if (dbr_bytes_equal(kind, dbr_bytes_str("dropped"))) {
        return read_dropped(&to->dropped[info->n_dropped_namespaces++], arena, &key,
                            row[1].as.integer);
    }
    (void)dbr_reader_until(&key, ':'); /* the namespace */
    debros_bytes name = dbr_reader_until(&key, ':');
    if (!dbr_limits_put(&to->limits, name, (uint64_t)row[1].as.integer)) {
        read_number(info, name, row[1].as.integer);
    }
    return true;
}

static bool list_limits(debros_ns_info *info, struct dbr_arena *arena,
                        const struct dbr_limits *rows)
{
    debros_ns_limit *all = dbr_arena_calloc(arena, DBR_LIMITS, sizeof(*all));
    if (all == NULL) {
        return false;
    }
    for (enum dbr_limit i = 0; i < DBR_LIMITS; i++) {
        const struct dbr_limit_kind *kind = dbr_limit_kind(i);
        all[i] = (debros_ns_limit){.name = kind->name,
                                   .unit = kind->unit,
                                   .value = dbr_limits_value(rows, i),
                                   .ceiling = dbr_limits_ceiling(rows, i),
                                   .is_default =
                                       rows->values[i] == 0 && rows->ceilings[i] == 0};
    }
    info->limits = all;
    info->n_limits = DBR_LIMITS;
    info->max_size = all[DBR_LIMIT_SIZE].value;
    return true;
}

int dbr_ns_info_decode(const debros_ns_info **out, struct dbr_arena *arena,
                       const struct dbr_sql_reply *reply)
{
    if (!dbr_listing_has_rows(reply)) {
        return DEBROS_EPROTO;
    }
    const debros_result *rows = reply->results;
    size_t n = rows->n_rows + 1;
    struct lists to = {.info = dbr_arena_calloc(arena, 1, sizeof(struct whole_info)),
                       .grants = dbr_arena_calloc(arena, n, sizeof(*to.grants)),
                       .tokens = dbr_arena_calloc(arena, n, sizeof(*to.tokens)),
                       .dropped = dbr_arena_calloc(arena, n, sizeof(*to.dropped)),
                       .groups = dbr_arena_calloc(arena, n, sizeof(*to.groups)),
                       .replicas = dbr_arena_calloc(arena, n, sizeof(*to.replicas))};
    to.partition_groups = dbr_arena_calloc(arena, n, sizeof(*to.partition_groups));
    if (to.partition_groups == NULL || to.info == NULL || to.grants == NULL ||
        to.tokens == NULL || to.dropped == NULL || to.groups == NULL ||
        to.replicas == NULL) {
        return DEBROS_ENOMEM;
    }
    to.info->leader_zone = "";
    for (size_t i = 0; i < rows->n_rows; i++) {
        if (rows->cells[2 * i].type != DEBROS_TEXT) {
            return DEBROS_EPROTO;
        }
        if (!read_row(&to, arena, &rows->cells[2 * i])) {
            return DEBROS_ENOMEM;
        }
    }
    if (to.is_shown && !list_limits(to.info, arena, &to.limits)) {
        return DEBROS_ENOMEM;
    }
    to.info->grants = to.grants;
    to.info->tokens = to.tokens;
    to.info->dropped_namespaces = to.dropped;
    to.info->groups = to.groups;
    to.info->partition_groups = to.partition_groups;
    *out = to.info;
    return 0;
}

bool dbr_ns_has_info(enum dbr_request_type type)
{
    return dbr_request_kind(type)->read_result != NULL;
}
