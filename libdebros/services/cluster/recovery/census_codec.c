#include "cluster/recovery/census_codec.h"

#include "base/proto.h"
#include "base/text.h"
#include "census.pb-c.h"

#define ARENA_MAX (64U << 20)

struct memory {
    struct dbr_arena *arena;
    bool failed;
};

static void *make(struct memory *m, size_t n, size_t size)
{
    void *items = dbr_arena_calloc(m->arena, n + 1, size);
    m->failed = m->failed || items == NULL;
    return items;
}

/* ---- Writing ----------------------------------------------------------------------- */

static void put_member(DbrPb__CensusMember *pb, struct memory *m,
                       const debros_survey_member *from)
{
    dbr_pb__census_member__init(pb);
    pb->id = dbr_proto_text(from->id);
    pb->name = dbr_proto_text(from->name);
    pb->zone = dbr_proto_text(from->zone);
    pb->state = dbr_proto_text(from->state);
    pb->addrs = dbr_proto_texts(m->arena, from->addrs, from->n_addrs);
    pb->n_addrs = from->n_addrs;
    pb->data_dir = dbr_proto_text(from->data_dir);
    pb->is_listed = from->is_listed;
    m->failed = m->failed || (pb->addrs == NULL && pb->n_addrs > 0);
}

static void put_replica(DbrPb__CensusReplica *pb, const debros_survey_replica *from)
{
    dbr_pb__census_replica__init(pb);
    pb->member = dbr_proto_text(from->member);
    pb->number = from->number;
    pb->seat = dbr_proto_text(from->seat);
    pb->state = dbr_proto_text(from->state);
    pb->role = (uint32_t)from->role;
    pb->term = from->term;
    pb->index = from->index;
    pb->is_damaged = from->is_damaged;
    pb->is_full = from->is_full;
}

static void put_group(DbrPb__CensusGroup *pb, struct memory *m,
                      const debros_survey_group *from)
{
    DbrPb__CensusReplica *replicas = make(m, from->n_replicas, sizeof(*replicas));
    dbr_pb__census_group__init(pb);
    pb->id = (uint32_t)from->id;
    pb->state = dbr_proto_text(from->state);
    pb->leader = dbr_proto_text(from->leader);
    pb->n_namespaces = from->n_namespaces;
    pb->names = dbr_proto_text(from->names);
    pb->voters = from->voters;
    pb->voters_up = from->voters_up;
    pb->is_blocked = from->is_blocked;
    pb->replicas = (DbrPb__CensusReplica **)make(m, from->n_replicas, sizeof(void *));
    for (size_t i = 0; !m->failed && i < from->n_replicas; i++) {
        put_replica(&replicas[i], &from->replicas[i]);
        pb->replicas[pb->n_replicas++] = &replicas[i];
    }
}

void dbr_census_encode(struct dbr_buf *out, const debros_survey *survey)
{
    DbrPb__Census pb = DBR_PB__CENSUS__INIT;
    struct dbr_arena arena;
    struct memory m = {.arena = &arena};
    dbr_arena_init(&arena, ARENA_MAX);
    DbrPb__CensusMember *members = make(&m, survey->n_members, sizeof(*members));
    DbrPb__CensusGroup *groups = make(&m, survey->n_groups, sizeof(*groups));
    pb.member = dbr_proto_text(survey->member);
    pb.cluster_id = dbr_proto_text(survey->cluster_id);
    pb.age_ms = survey->age_ms;
    pb.is_older = survey->is_older;
    pb.members = (DbrPb__CensusMember **)make(&m, survey->n_members, sizeof(void *));
    pb.groups = (DbrPb__CensusGroup **)make(&m, survey->n_groups, sizeof(void *));
    for (size_t i = 0; !m.failed && i < survey->n_members; i++) {
        put_member(&members[i], &m, &survey->members[i]);
        pb.members[pb.n_members++] = &members[i];
    }
    for (size_t i = 0; !m.failed && i < survey->n_groups; i++) {
        put_group(&groups[i], &m, &survey->groups[i]);
        pb.groups[pb.n_groups++] = &groups[i];
    }
    if (m.failed) {
        out->failed = true;
    } else {
        dbr_proto_pack(&pb.base, out);
    }
    dbr_arena_finish(&arena);
}

/* ---- Reading ----------------------------------------------------------------------- */

static const char *get_text(struct memory *m, ProtobufCBinaryData from)
{
    if (from.len == 0) {
        return "";
    }
    char *text = dbr_arena_strndup(m->arena, (const char *)from.data, from.len);
    if (text == NULL) {
        m->failed = true;
        return "";
    }
    dbr_text_clean(text);
    return text;
}

static debros_survey_member get_member(struct memory *m, const DbrPb__CensusMember *pb)
{
    const char **addrs = (const char **)make(m, pb->n_addrs, sizeof(*addrs));
    for (size_t i = 0; addrs != NULL && i < pb->n_addrs; i++) {
        addrs[i] = get_text(m, pb->addrs[i]);
    }
    return (debros_survey_member){.id = get_text(m, pb->id),
                                  .name = get_text(m, pb->name),
                                  .zone = get_text(m, pb->zone),
                                  .state = get_text(m, pb->state),
                                  .addrs = addrs,
                                  .n_addrs = pb->n_addrs,
                                  .data_dir = get_text(m, pb->data_dir),
                                  .is_listed = pb->is_listed};
}

static debros_survey_replica get_replica(struct memory *m, const DbrPb__CensusReplica *pb)
{
    bool is_role = pb->role <= DEBROS_ROLE_CLIENT;
    return (debros_survey_replica){.member = get_text(m, pb->member),
                                   .number = pb->number,
                                   .seat = get_text(m, pb->seat),
                                   .state = get_text(m, pb->state),
                                   .role = is_role ? (enum debros_role)pb->role
                                                   : DEBROS_ROLE_NONE,
                                   .term = pb->term,
                                   .index = pb->index,
                                   .is_damaged = pb->is_damaged,
                                   .is_full = pb->is_full};
}

static debros_survey_group get_group(struct memory *m, const DbrPb__CensusGroup *pb)
{
    debros_survey_replica *replicas = make(m, pb->n_replicas, sizeof(*replicas));
    for (size_t i = 0; replicas != NULL && i < pb->n_replicas; i++) {
        replicas[i] = get_replica(m, pb->replicas[i]);
    }
    return (debros_survey_group){.id = pb->id,
                                 .state = get_text(m, pb->state),
                                 .leader = get_text(m, pb->leader),
                                 .n_namespaces = pb->n_namespaces,
                                 .names = get_text(m, pb->names),
                                 .voters = pb->voters,
                                 .voters_up = pb->voters_up,
                                 .replicas = replicas,
                                 .n_replicas = pb->n_replicas,
                                 .is_blocked = pb->is_blocked};
}

static const debros_survey *get_survey(struct memory *m, const DbrPb__Census *pb)
{
    debros_survey_member *members = make(m, pb->n_members, sizeof(*members));
    debros_survey_group *groups = make(m, pb->n_groups, sizeof(*groups));
    for (size_t i = 0; members != NULL && i < pb->n_members; i++) {
        members[i] = get_member(m, pb->members[i]);
    }
    for (size_t i = 0; groups != NULL && i < pb->n_groups; i++) {
        groups[i] = get_group(m, pb->groups[i]);
    }
    const debros_survey survey = {.member = get_text(m, pb->member),
                                  .cluster_id = get_text(m, pb->cluster_id),
                                  .age_ms = pb->age_ms,
                                  .is_older = pb->is_older,
                                  .members = members,
                                  .n_members = pb->n_members,
                                  .groups = groups,
                                  .n_groups = pb->n_groups};
    return m->failed ? NULL : dbr_arena_memdup(m->arena, &survey, sizeof(survey));
}

int dbr_census_decode(const debros_survey **out, struct dbr_arena *arena,
                      debros_bytes bytes)
{
    struct dbr_arena unpacked;
    dbr_arena_init(&unpacked, ARENA_MAX);
    const DbrPb__Census *pb =
        dbr_proto_unpack(&dbr_pb__census__descriptor, &unpacked, bytes);
    int err = pb == NULL ? DEBROS_EPROTO : DEBROS_ENOMEM;
    *out = pb != NULL ? get_survey(&(struct memory){.arena = arena}, pb) : NULL;
    dbr_arena_finish(&unpacked);
    return *out != NULL ? 0 : err;
}
