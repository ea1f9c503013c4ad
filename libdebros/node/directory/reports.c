#include "directory/reports.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/hash.h"
#include "cluster/group_report.h"
#include "directory/group_health.h"
#include "directory/state.h"
#include "frame/frame.h"
#include "frame/groups.h"
#include "frame/protocols.h"
#include "group/status.h"
#include "membership/group_view.h"
#include "swarm/swarm.h"

/* A member with a stream to this leader. */
struct dbr_reporter {
    UT_hash_handle hh;
    struct dbr_peer_id peer;
    uint64_t stream;
    struct dbr_buf report;
    bool is_told; /* it has the present faults */
};

static debros_bytes bytes_of(const struct dbr_buf *buf)
{
    return dbr_bytes(buf->data, buf->len);
}

/* True: `to` was different, and has taken `from`. */
static bool replace(struct dbr_buf *to, struct dbr_buf *from)
{
    if (from->failed || dbr_bytes_equal(bytes_of(to), bytes_of(from))) {
        dbr_buf_finish(from);
        return false;
    }
    dbr_buf_finish(to);
    *to = *from;
    return true;
}

static void keep(struct dbr_buf *to, debros_bytes message)
{
    struct dbr_buf copy = {0};
    dbr_buf_add(&copy, message.data, message.len);
    (void)replace(to, &copy);
}

static struct dbr_buf begin_report(const struct dbr_core *core)
{
    struct dbr_buf report = {0};
    dbr_buf_add(&report, core->config.cluster_id, DBR_CLUSTER_ID_SIZE);
    return report;
}

/* ---- The leader of group 0 --------------------------------------------------------- */

static struct dbr_reporter *find(const struct dbr_core *core,
                                 const struct dbr_peer_id *peer)
{
    struct dbr_reporter *reporter = NULL;
    HASH_FIND(hh, core->directory->reports.reporters, peer->bytes, peer->len, reporter);
    return reporter;
}

static void forget(struct dbr_core *core, struct dbr_reporter *reporter)
{
    dbr_assert(find(core, &reporter->peer) == reporter);
    HASH_DELETE(hh, core->directory->reports.reporters, reporter);
    dbr_buf_finish(&reporter->report);
    dbr_free(reporter);
}

static void dismiss(struct dbr_core *core, struct dbr_reporter *reporter, dbr_time now)
{
    dbr_swarm_reset(core->swarm, reporter->stream, now);
    forget(core, reporter);
}

/* NULL: out of memory. */
static struct dbr_reporter *admit(struct dbr_core *core,
                                  const struct dbr_swarm_event *event, dbr_time now)
{
    struct dbr_reporter *reporter = find(core, &event->peer);
    if (reporter != NULL && reporter->stream == event->stream) {
        return reporter;
    }
    if (reporter != NULL) {
        dismiss(core, reporter, now);
    }
    reporter = dbr_calloc(1, sizeof(*reporter));
    if (reporter == NULL) {
        return NULL;
    }
    dbr_assert(find(core, &event->peer) == NULL);
    *reporter = (struct dbr_reporter){.peer = event->peer, .stream = event->stream};
    HASH_ADD(hh, core->directory->reports.reporters, peer.bytes, reporter->peer.len,
             reporter);
    if (!dbr_hash_added(reporter)) {
        dbr_free(reporter);
        return NULL;
    }
    return reporter;
}

static debros_bytes report_of(const struct dbr_core *core, const struct dbr_peer_id *peer)
{
    const struct dbr_reporter *reporter = find(core, peer);
    if (dbr_peer_id_equal(peer, &core->self)) {
        return bytes_of(&core->directory->reports.own);
    }
    return reporter != NULL ? bytes_of(&reporter->report) : dbr_bytes(NULL, 0);
}

uint32_t dbr_reports_count_leads(const struct dbr_core *core,
                                 const struct dbr_peer_id *peer)
{
    struct dbr_group_row row;
    uint32_t n = 0;
    for (size_t at = 0; dbr_group_report_next(&row, report_of(core, peer), &at);) {
        n += row.leads;
    }
    return n;
}

bool dbr_reports_is_silent(const struct dbr_core *core, const struct dbr_peer_id *peer,
                           dbr_time now)
{
    uint32_t ms = DBR_REPORTS_SILENT_ELECTIONS * core->config.election_ms;
    return dbr_swarm_is_silent(core->swarm, peer, ms, now);
}

/* What the members with its assignments say of one group. */
struct tally {
    bool is_reachable;
    bool has_row;
    struct dbr_group_row best;
    uint32_t n_assignments;
    uint32_t n_astray;          /* assignments that are out of reach, or have no leader */
    enum dbr_group_fault worst; /* of all rows */
};

/* False: the report has none of this group. */
static bool find_row(struct dbr_group_row *out, debros_bytes report, uint32_t group)
{
    for (size_t at = 0; dbr_group_report_next(out, report, &at);) {
        if (out->group == group) {
            return true;
        }
    }
    return false;
}

/* A leader knows most, unless a replica has seen a later term. */
static bool is_better(const struct dbr_group_row *row, const struct dbr_group_row *than)
{
    if (row->term != than->term) {
        return row->term > than->term;
    }
    return row->leads != than->leads ? row->leads : row->fault < than->fault;
}

static void count_assignment(struct tally *tally, const struct dbr_core *core,
                             const struct dbr_directory_group *group,
                             const struct dbr_assignment *assignment, dbr_time now)
{
    struct dbr_group_row row;
    const struct dbr_peer_id *peer = &assignment->peer;
    bool is_silent = dbr_reports_is_silent(core, peer, now);
    debros_bytes report = is_silent ? dbr_bytes(NULL, 0) : report_of(core, peer);
    bool is_reachable =
        report.len > 0 || (!is_silent && dbr_swarm_is_connected(core->swarm, peer));
    /* A replacement has no data of its own, unless its member reports a row. */
    bool is_replacement = group->voted != 0 && assignment->number > group->voted;
    tally->is_reachable |= is_reachable && !(is_replacement && report.len > 0);
    tally->n_assignments++;
    if (!find_row(&row, report, assignment->group)) {
        tally->n_astray += !is_reachable;
        return;
    }
    tally->n_astray += row.fault >= DBR_FAULT_NO_LEADER;
    tally->worst = row.fault > tally->worst ? row.fault : tally->worst;
    if (!tally->has_row || is_better(&row, &tally->best)) {
        tally->has_row = true;
        tally->best = row;
    }
}

static enum dbr_group_fault fault_of(const struct tally *tally)
{
    if (!tally->has_row) {
        return tally->is_reachable ? DBR_FAULT_UNKNOWN : DBR_FAULT_NO_MAJORITY;
    }
    /* The followers miss their leader before this member does. */
    if (tally->worst >= DBR_FAULT_NO_LEADER &&
        2 * tally->n_astray > tally->n_assignments) {
        return tally->worst;
    }
    return tally->best.leads || tally->best.fault != DBR_FAULT_NONE ? tally->best.fault
                                                                    : DBR_FAULT_UNKNOWN;
}

static void add_fault(struct dbr_buf *report, uint32_t group, enum dbr_group_fault fault)
{
    if (fault != DBR_FAULT_NONE) {
        dbr_group_report_add(report,
                             &(struct dbr_group_row){.group = group, .fault = fault});
    }
}

static struct dbr_buf list_faults(const struct dbr_core *core, dbr_time now)
{
    const struct dbr_directory *table = &core->directory->table;
    struct dbr_buf report = begin_report(core);
    struct tally *tallies = dbr_calloc(table->n_groups + 1, sizeof(*tallies));
    if (tallies == NULL) {
        report.failed = true;
        return report;
    }
    for (size_t i = 0; i < table->n_assignments; i++) {
        const struct dbr_assignment *assignment = &table->assignments[i];
        const struct dbr_directory_group *group =
            dbr_directory_find(table, assignment->group);
        if (group != NULL && dbr_assignment_is_live(assignment)) {
            count_assignment(&tallies[group - table->groups], core, group, assignment,
                             now);
        }
    }
    add_fault(&report, 0, dbr_group_health_of_replica(core, core->group, now));
    for (size_t i = 0; i < table->n_groups; i++) {
        if (table->groups[i].is_open) {
            add_fault(&report, table->groups[i].id, fault_of(&tallies[i]));
        }
    }
    dbr_free(tallies);
    return report;
}

static void tell_members(struct dbr_core *core, dbr_time now)
{
    struct dbr_reports *reports = &core->directory->reports;
    struct dbr_buf faults = list_faults(core, now);
    bool is_new = replace(&reports->faults, &faults);
    for (struct dbr_reporter *r = reports->reporters;
         r != NULL && reports->faults.len > 0; r = r->hh.next) {
        if (is_new || !r->is_told) {
            r->is_told = dbr_swarm_send(core->swarm, r->stream,
                                        bytes_of(&reports->faults), now) == 0;
        }
    }
}

/* ---- Each member ------------------------------------------------------------------- */

static struct dbr_buf list_replicas(const struct dbr_core *core, dbr_time now)
{
    struct dbr_buf report = begin_report(core);
    struct dbr_consensus_status status;
    for (const struct dbr_group *group = dbr_groups_next(core, core->group);
         group != NULL; group = dbr_groups_next(core, group)) {
        if (dbr_group_has_replica(group) || dbr_group_is_unusable(group)) {
            dbr_group_raft_status(group, &status);
            const struct dbr_group_row row = {
                dbr_group_id(group), dbr_group_health_of_replica(core, group, now),
                dbr_group_leads(group), status.term};
            dbr_group_report_add(&report, &row);
        }
    }
    return report;
}

static void leave(struct dbr_core *core, dbr_time now)
{
    struct dbr_reports *reports = &core->directory->reports;
    if (reports->stream != 0) {
        dbr_swarm_reset(core->swarm, reports->stream, now);
    }
    reports->stream = 0;
    reports->leader = (struct dbr_peer_id){0};
    dbr_buf_clear(&reports->faults);
}

/* After a failure, the next look opens another stream. */
static void tell_leader(struct dbr_core *core, bool is_new, dbr_time now)
{
    struct dbr_reports *reports = &core->directory->reports;
    int err = 0;
    if (reports->stream == 0) {
        err = dbr_swarm_open(core->swarm, &reports->stream, &reports->leader,
                             DBR_PROTOCOL_GROUPS, now);
        reports->stream = err == 0 ? reports->stream : 0;
        is_new = true;
    }
    if (err == 0 && is_new) {
        err = dbr_swarm_send(core->swarm, reports->stream, bytes_of(&reports->own), now);
    }
    if (err != 0) {
        leave(core, now);
    }
}

void dbr_reports_look(struct dbr_core *core, dbr_time now)
{
    struct dbr_reports *reports = &core->directory->reports;
    struct dbr_peer_id leader = core->self;
    struct dbr_buf own = list_replicas(core, now);
    bool is_new = replace(&reports->own, &own);
    bool leads = dbr_group_leads(core->group);
    bool has_leader = leads || dbr_group_find_leader(core, &leader);
    if (!dbr_swarm_is_offered(core->swarm, DBR_PROTOCOL_GROUPS)) {
        dbr_swarm_offer(core->swarm, DBR_PROTOCOL_GROUPS, true);
    }
    if (!has_leader || !dbr_peer_id_equal(&leader, &reports->leader)) {
        leave(core, now);
        reports->leader = has_leader ? leader : reports->leader;
    }
    while (!leads && reports->reporters != NULL) {
        dismiss(core, reports->reporters, now);
    }
    if (leads) {
        tell_members(core, now);
    } else if (has_leader) {
        tell_leader(core, is_new, now);
    }
    if (reports->faults.len > 0 || reports->known_at == 0) {
        reports->known_at = now;
    }
}

void dbr_reports_stream(struct dbr_core *core, const struct dbr_swarm_event *event,
                        dbr_time now)
{
    struct dbr_reports *reports = &core->directory->reports;
    struct dbr_reporter *reporter = NULL;
    bool is_report = event->type == DBR_SWARM_STREAM_MESSAGE &&
                     dbr_group_report_is_valid(event->message, dbr_core_cluster(core));
    if (event->type == DBR_SWARM_STREAM_OPENED ||
        event->type == DBR_SWARM_STREAM_WRITABLE) {
        return;
    }
    if (event->stream == reports->stream) {
        is_report ? keep(&reports->faults, event->message) : leave(core, now);
        return;
    }
    if (is_report && dbr_group_leads(core->group)) {
        reporter = admit(core, event, now);
    }
    if (reporter != NULL) {
        keep(&reporter->report, event->message);
        return;
    }
    reporter = find(core, &event->peer);
    if (reporter != NULL && reporter->stream == event->stream) {
        forget(core, reporter);
    }
    dbr_swarm_reset(core->swarm, event->stream, now);
}

void dbr_reports_finish(struct dbr_core *core)
{
    struct dbr_reports *reports = &core->directory->reports;
    while (reports->reporters != NULL) {
        forget(core, reports->reporters);
    }
    dbr_buf_finish(&reports->own);
    dbr_buf_finish(&reports->faults);
}
