#include "cluster/members/member_list.h"

#include "base/proto.h"
#include "cluster.pb-c.h"
#include "cluster/members/http_url.h"
#include "cluster/members/name_text.h"
#include "cluster/route_text.h"

#define ARENA_MAX (64u << 20)

const char *dbr_member_list_id(struct dbr_arena *arena, const char *id, const char *name,
                               const char *zone)
{
    const size_t sizes[] = {strlen(id) + 1, strlen(name) + 1, strlen(zone) + 1};
    char *all = dbr_arena_alloc(arena, sizes[0] + sizes[1] + sizes[2]);
    if (all != NULL) {
        memcpy(all, id, sizes[0]);
        memcpy(all + sizes[0], name, sizes[1]);
        memcpy(all + sizes[0] + sizes[1], zone, sizes[2]);
    }
    return all;
}

const char *dbr_member_list_name(const debros_member *member)
{
    return strchr(member->id, '\0') + 1;
}

const char *dbr_member_list_zone(const debros_member *member)
{
    return strchr(dbr_member_list_name(member), '\0') + 1;
}

static DbrPb__MemberRow *row(struct dbr_arena *arena, const debros_member *from)
{
    DbrPb__MemberRow *pb = dbr_arena_alloc(arena, sizeof(*pb));
    if (pb == NULL) {
        return NULL;
    }
    dbr_pb__member_row__init(pb);
    pb->id = dbr_proto_text(from->id);
    pb->name = dbr_proto_text(dbr_member_list_name(from));
    pb->zone = dbr_proto_text(dbr_member_list_zone(from));
    pb->addrs = dbr_proto_texts(arena, from->addrs, from->n_addrs);
    pb->n_addrs = pb->addrs != NULL ? from->n_addrs : 0;
    pb->role = (uint32_t)from->role;
    pb->connected = from->connected;
    pb->lag = from->lag;
    pb->silent_ms = from->silent_ms;
    pb->http_url = dbr_proto_text(from->http_url != NULL ? from->http_url : "");
    pb->rtt_us = from->rtt_us;
    pb->route = dbr_proto_text(from->route != NULL ? from->route : "");
    pb->needs_relay = from->needs_relay;
    pb->replicas = from->replicas;
    pb->leads = from->leads;
    return pb;
}

void dbr_member_list_encode(struct dbr_buf *out, const debros_member *members, size_t n)
{
    DbrPb__MemberList list = DBR_PB__MEMBER_LIST__INIT;
    struct dbr_arena arena;
    dbr_arena_init(&arena, ARENA_MAX);
    list.members = dbr_arena_calloc(&arena, n + 1, sizeof(*list.members));
    for (size_t i = 0; list.members != NULL && i < n; i++) {
        list.members[i] = row(&arena, &members[i]);
        list.n_members += list.members[i] != NULL;
    }
    if (list.n_members == n && list.members != NULL) {
        dbr_proto_pack(&list.base, out);
    } else {
        out->failed = true;
    }
    dbr_arena_finish(&arena);
}

static const char *take_id(struct dbr_arena *arena, const DbrPb__MemberRow *pb)
{
    char name[DBR_MEMBER_NAME_SIZE];
    char zone[DBR_MEMBER_NAME_SIZE];
    const char *id = dbr_arena_strndup(arena, (const char *)pb->id.data, pb->id.len);
    dbr_name_copy(name, dbr_proto_view(pb->name));
    dbr_name_copy(zone, dbr_proto_view(pb->zone));
    return id != NULL ? dbr_member_list_id(arena, id, name, zone) : NULL;
}

/* False: out of memory. */
static bool take_row(debros_member *out, struct dbr_arena *arena,
                     const DbrPb__MemberRow *pb)
{
    const char **addrs = dbr_arena_calloc(arena, pb->n_addrs + 1, sizeof(*addrs));
    for (size_t i = 0; addrs != NULL && i < pb->n_addrs; i++) {
        addrs[i] =
            dbr_arena_strndup(arena, (const char *)pb->addrs[i].data, pb->addrs[i].len);
        if (addrs[i] == NULL) {
            return false;
        }
    }
    debros_bytes url = dbr_bytes(pb->http_url.data, pb->http_url.len);
    *out = (debros_member){
        .id = take_id(arena, pb),
        .addrs = addrs,
        .n_addrs = pb->n_addrs,
        .role = pb->role <= DEBROS_ROLE_CLIENT ? (enum debros_role)pb->role
                                               : DEBROS_ROLE_NONE,
        .connected = pb->connected,
        .lag = pb->lag,
        .silent_ms = pb->silent_ms,
        .http_url = dbr_http_url_fault(url) == NULL
                        ? dbr_arena_strndup(arena, (const char *)url.data, url.len)
                        : "",
        .rtt_us = pb->rtt_us,
        .route = dbr_route_text_copy(arena, dbr_proto_view(pb->route)),
        .needs_relay = pb->needs_relay,
        .replicas = pb->replicas,
        .leads = pb->leads};
    return out->id != NULL && out->route != NULL && out->http_url != NULL &&
           addrs != NULL;
}

int dbr_member_list_decode(debros_member **out, size_t *n, struct dbr_arena *arena,
                           debros_bytes bytes)
{
    const DbrPb__MemberList *list =
        dbr_proto_unpack(&dbr_pb__member_list__descriptor, arena, bytes);
    if (list == NULL || list->n_members > DBR_MEMBER_LIST_MAX) {
        return DEBROS_EPROTO;
    }
    debros_member *members =
        dbr_arena_calloc(arena, list->n_members + 1, sizeof(*members));
    for (size_t i = 0; members != NULL && i < list->n_members; i++) {
        if (!take_row(&members[i], arena, list->members[i])) {
            return DEBROS_ENOMEM;
        }
    }
    *out = members;
    *n = list->n_members;
    return members == NULL ? DEBROS_ENOMEM : 0;
}
