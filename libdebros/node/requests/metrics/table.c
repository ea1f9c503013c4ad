#include "requests/metrics/table.h"

#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include "base/alloc.h"
#include "frame/frame.h"
#include "group/versions/sqlite_builds.h"
#include "requests/metrics/codec.h"
#include "requests/metrics/values.h"

/* ---- Samples --------------------------------------------------------------------- */

static void write_number(struct dbr_buf *out, const char *label, const char *value,
                         uint64_t number)
{
    const debros_label labels[] = {{label, value}};
    dbr_metrics_write_sample(
        out, &(struct dbr_sample){.labels = labels, .n_labels = 1, .number = number});
}

/* `kind` is the value of a label; NULL: there is none. */
static void write_histogram(struct dbr_buf *out, const char *kind,
                            const struct dbr_histogram *histogram)
{
    char bound[DBR_METRICS_NUMBER_SIZE];
    debros_label labels[] = {{"kind", kind}, {"le", NULL}};
    struct dbr_sample sample = {.suffix = DBR_SAMPLE_BUCKET,
                                .labels = kind != NULL ? labels : labels + 1,
                                .n_labels = kind != NULL ? 2 : 1};
    for (size_t i = 0; i < DBR_HISTOGRAM_BUCKETS; i++) {
        uint64_t us = dbr_histogram_bounds_us[i];
        labels[1].value =
            us == UINT64_MAX ? "+Inf" : dbr_metrics_format(bound, us, DBR_METRICS_MICRO);
        sample.number += histogram->counts[i];
        dbr_metrics_write_sample(out, &sample);
    }
    sample.n_labels--;
    struct dbr_sample sum = sample;
    sum.suffix = DBR_SAMPLE_SUM;
    sum.decimals = DBR_METRICS_MICRO;
    sum.number = histogram->sum_us;
    dbr_metrics_write_sample(out, &sum);
    sample.suffix = DBR_SAMPLE_COUNT;
    dbr_metrics_write_sample(out, &sample);
}

/* ---- Metrics whose labels are not fixed ------------------------------------------ */

static void build_info(struct dbr_buf *out, const struct dbr_metrics_values *v)
{
    char sqlite[32];
    uint32_t number = dbr_sqlite_version_of(v->core->config.agent);
    (void)snprintf(sqlite, sizeof(sqlite), "%u.%u.%u", number / 1000000,
                   number / 1000 % 1000, number % 1000);
    const debros_label labels[] = {{"version", DEBROS_VERSION}, {"sqlite", sqlite}};
    dbr_metrics_write_sample(
        out, &(struct dbr_sample){.labels = labels, .n_labels = 2, .number = 1});
}

static void health_states(struct dbr_buf *out, const struct dbr_metrics_values *v)
{
    for (size_t i = 0; i < v->health->n_checks; i++) {
        const debros_check *check = &v->health->checks[i];
        write_number(out, "check", check->name,
                     (uint64_t)(check->state - DEBROS_HEALTHY));
    }
}

static void member_lags(struct dbr_buf *out, const struct dbr_metrics_values *v)
{
    for (size_t i = 0; v->is_leader && i < v->raft.n_servers; i++) {
        const struct dbr_server *server = &v->raft.servers[i];
        if (server->id != v->raft.id && server->role != DBR_SERVER_SPARE) {
            uint64_t has =
                dbr_group_server_status(v->core->group, server->id).match_index;
            write_number(out, "peer", server->address,
                         v->raft.last_index > has ? v->raft.last_index - has : 0);
        }
    }
}

/* A sample for each replica of a group above 0. `at`: in struct dbr_metrics_replica. */
static void write_groups(struct dbr_buf *out, const struct dbr_metrics_values *v,
                         size_t at)
{
    char id[16];
    for (size_t i = 0; i < v->n_replicas; i++) {
        uint64_t number = 0;
        memcpy(&number, (const char *)&v->replicas[i] + at, sizeof(number));
        (void)snprintf(id, sizeof(id), "%u", v->replicas[i].group);
        if (number != UINT64_MAX) {
            write_number(out, "group", id, number);
        }
    }
}

#define GROUP_METRIC(field)                                                              \
    static void group_##field(struct dbr_buf *out, const struct dbr_metrics_values *v)   \
    {                                                                                    \
        write_groups(out, v, offsetof(struct dbr_metrics_replica, field));               \
    }

GROUP_METRIC(has_leader)
GROUP_METRIC(is_leader)
GROUP_METRIC(commit_index)
GROUP_METRIC(applied_index)
GROUP_METRIC(leader_changes)
GROUP_METRIC(read_rounds)
GROUP_METRIC(lease_reads)
GROUP_METRIC(voters)
GROUP_METRIC(voters_reachable)

static void group_states(struct dbr_buf *out, const struct dbr_metrics_values *v)
{
    if (v->core->access->has_groups) {
        write_number(out, "state", "healthy", v->groups.n_healthy);
        write_number(out, "state", "degraded", v->groups.n_degraded);
        write_number(out, "state", "unhealthy", v->groups.n_unhealthy);
    }
}

static void write_values(struct dbr_buf *out, const struct dbr_ranking *ranking)
{
    for (size_t i = 0; i < ranking->n; i++) {
        write_number(out, "namespace", ranking->items[i].ns, ranking->items[i].value);
    }
}

static void write_limits(struct dbr_buf *out, const struct dbr_ranking *ranking)
{
    for (size_t i = 0; i < ranking->n; i++) {
        if (ranking->items[i].limit != 0) {
            write_number(out, "namespace", ranking->items[i].ns, ranking->items[i].limit);
        }
    }
}

static void database_sizes(struct dbr_buf *out, const struct dbr_metrics_values *v)
{
    write_values(out, &v->namespaces.largest);
    write_values(out, &v->namespaces.fullest);
}

static void database_limits(struct dbr_buf *out, const struct dbr_metrics_values *v)
{
    write_limits(out, &v->namespaces.largest);
    write_limits(out, &v->namespaces.fullest);
}

static void backup_times(struct dbr_buf *out, const struct dbr_metrics_values *v)
{
    write_values(out, &v->namespaces.backups);
}

static void write_consumer(struct dbr_buf *out, const struct dbr_lag *of, uint64_t number)
{
    const debros_label labels[] = {{"namespace", of->ns},
                                   {"stream", (const char *)of->stream.data},
                                   {"consumer", (const char *)of->consumer.data}};
    dbr_metrics_write_sample(
        out, &(struct dbr_sample){.labels = labels, .n_labels = 3, .number = number});
}

static void consumer_lags(struct dbr_buf *out, const struct dbr_metrics_values *v)
{
    for (size_t i = 0; i < v->consumers.n; i++) {
        write_consumer(out, &v->consumers.items[i], v->consumers.items[i].lag);
    }
}

static void consumer_pending(struct dbr_buf *out, const struct dbr_metrics_values *v)
{
    for (size_t i = 0; i < v->consumers.n; i++) {
        write_consumer(out, &v->consumers.items[i], v->consumers.items[i].pending);
    }
}

/* An error has a sample when it has happened. */
static void request_counts(struct dbr_buf *out, const struct dbr_metrics_values *v)
{
    for (enum dbr_stats_kind kind = DBR_STATS_NONE + 1; kind < DBR_STATS_KINDS; kind++) {
        for (int status = 0; status < DBR_STATS_STATUSES; status++) {
            const debros_label labels[] = {{"kind", dbr_stats_kind_name(kind)},
                                           {"status", debros_err_name(-status)}};
            const struct dbr_sample sample = {.labels = labels,
                                              .n_labels = 2,
                                              .number =
                                                  v->node.requests.ended[kind][status]};
            if (status == 0 || sample.number > 0) {
                dbr_metrics_write_sample(out, &sample);
            }
        }
    }
}

static void request_durations(struct dbr_buf *out, const struct dbr_metrics_values *v)
{
    for (enum dbr_stats_kind kind = DBR_STATS_NONE + 1; kind < DBR_STATS_KINDS; kind++) {
        write_histogram(out, dbr_stats_kind_name(kind), &v->node.requests.duration[kind]);
    }
}

/* ---- The table ------------------------------------------------------------------- */

/* One value of a label, and the place of its number in struct dbr_metrics_values. */
struct series {
    const char *value; /* NULL: the end of the list */
    size_t at;
};

struct row {
    enum debros_metric_type type;
    const char *name;
    const char *help;
    /* Its samples come from `write`, or from `series`, or from the one field `at`. */
    void (*write)(struct dbr_buf *out, const struct dbr_metrics_values *values);
    const char *label;
    const struct series *series;
    size_t at;
    uint8_t decimals;
    bool needs_all; /* only for callers that may read all namespaces */
};

#define AT(field)         offsetof(struct dbr_metrics_values, field)
#define GAUGE(id)         .type = DEBROS_METRIC_GAUGE, .name = (id)
#define COUNTER(id)       .type = DEBROS_METRIC_COUNTER, .name = (id)
#define HISTOGRAM(id)     .type = DEBROS_METRIC_HISTOGRAM, .name = (id)
#define BY(name, values)  .label = (name), .series = (values)
#define SECONDS(field_us) .at = AT(field_us), .decimals = DBR_METRICS_MICRO

/* clang-format off */
static const struct series outcomes[] = {
    {"committed", AT(sql.transactions[DBR_TX_COMMITTED])},
    {"conflict",  AT(sql.transactions[DBR_TX_CONFLICT])},
    {"failed",    AT(sql.transactions[DBR_TX_FAILED])},
    {0}};

static const struct series damage[] = {
    {"page",     AT(damaged_pages)},
    {"database", AT(damaged_databases)},
    {0}};

static const struct series snapshots[] = {
    {"sent",     AT(group.snapshots_sent)},
    {"received", AT(group.snapshots_received)},
    {0}};

static const struct series snapshot_bytes[] = {
    {"sent",     AT(group.snapshot_bytes_sent)},
    {"received", AT(group.snapshot_bytes_received)},
    {0}};

static const struct series staged[] = {
    {"offered",  AT(staging.offered)},
    {"received", AT(staging.received)},
    {"missed",   AT(staging.missed)},
    {0}};

static const struct series staged_bytes[] = {
    {"sent",     AT(staging.sent_bytes)},
    {"received", AT(staging.received_bytes)},
    {0}};

static const struct series messages[] = {
    {"published", AT(pubsub.published)},
    {"received",  AT(pubsub.received)},
    {"sent",      AT(pubsub.sent)},
    {"delivered", AT(pubsub.delivered)},
    {0}};

static const struct series losses[] = {
    {"slow_peer",  AT(pubsub.skipped)},
    {"gap",        AT(pubsub.missed)},
    {"queue_full", AT(host.dropped_messages)},
    {0}};

static const struct series traffic[] = {
    {"sent",     AT(node.sent_bytes)},
    {"received", AT(node.received_bytes)},
    {0}};

static const struct series refusals[] = {
    {"connections",         AT(swarm.full)},
    {"half_open",           AT(swarm.full_half_open)},
    {"connections_of_host", AT(swarm.full_host)},
    {"connections_of_net",  AT(swarm.full_net)},
    {"connections_of_key",  AT(swarm.full_peer)},
    {"connection_rate",     AT(swarm.too_often)},
    {"handshake_rate",      AT(swarm.too_many_handshakes)},
    {"handshake_failed",    AT(swarm.handshakes_failed)},
    {"handshake_timeout",   AT(swarm.setup_expired)},
    {"unknown_key",         AT(swarm.strangers_expired)},
    {"ping_timeout",        AT(swarm.pings_expired)},
    {"streams",             AT(swarm.streams_refused)},
    {"pings",               AT(swarm.pings_refused)},
    {"peer_record",         AT(swarm.records_refused)},
    {"stalled",             AT(swarm.stalled)},
    {"unread",              AT(swarm.unread)},
    {"memory_of_peer",      AT(swarm.peer_memory)},
    {"memory",              AT(swarm.memory)},
    {"relay_full",          AT(swarm.relay_full)},
    {"bad_message",         AT(swarm.bad_frames)},
    {"bad_protocol",        AT(swarm.broken)},
    {0}};

static const struct row rows[] = {
    {GAUGE("debros_build_info"), .write = build_info,
     .help = "Always 1. The labels have the versions of libdebros and SQLite."},
    {GAUGE("debros_health_state"), .write = health_states,
     .help = "The state of a health check: 0 is healthy, 1 degraded, 2 unhealthy."},

    {GAUGE("debros_raft_has_leader"), .at = AT(has_leader),
     .help = "1 if this member knows a leader, else 0."},
    {GAUGE("debros_raft_is_leader"), .at = AT(is_leader),
     .help = "1 if this member is the leader, else 0."},
    {GAUGE("debros_raft_term"), .at = AT(raft.term),
     .help = "The present term."},
    {GAUGE("debros_raft_commit_index"), .at = AT(raft.commit_index),
     .help = "The last committed entry of the log."},
    {GAUGE("debros_raft_applied_index"), .at = AT(applied_index),
     .help = "The last entry that the databases hold."},
    {COUNTER("debros_raft_leader_changes_total"), .at = AT(group.leader_changes),
     .help = "New leaders that this member has seen, including the first one."},
    {COUNTER("debros_raft_read_rounds_total"), .at = AT(raft.read_rounds),
     .help = "Batches of reads for which this leader has asked the voters."},
    {COUNTER("debros_raft_lease_reads_total"), .at = AT(raft.lease_reads),
     .help = "Batches of reads that the read lease has confirmed at once."},
    {GAUGE("debros_voters"), .at = AT(voters),
     .help = "Voters of the cluster."},
    {GAUGE("debros_voters_reachable"), .at = AT(voters_reachable),
     .help = "Voters that this member can reach, including itself."},
    {GAUGE("debros_member_lag_entries"), .write = member_lags, .needs_all = true,
     .help = "Entries of this leader that a voter or standby does not have yet."},
    {GAUGE("debros_damage"), BY("kind", damage),
     .help = "Pages and whole databases of this member that wait for a repair."},
    {COUNTER("debros_damage_found_total"), .at = AT(group.damage_found),
     .help = "Damaged pages and databases that this member has found on its disk."},
    {COUNTER("debros_damage_repaired_total"), .at = AT(group.damage_repaired),
     .help = "Damaged pages and databases that this member has repaired."},
    {COUNTER("debros_scrubbed_pages_total"), .at = AT(group.pages_scrubbed),
     .help = "Pages that this member has read only to check them."},
    {COUNTER("debros_snapshots_total"), BY("direction", snapshots),
     .help = "Snapshots that were transferred to their end."},
    {COUNTER("debros_snapshot_bytes_total"), BY("direction", snapshot_bytes),
     .help = "Bytes of the messages that transfer snapshots."},
    {COUNTER("debros_staged_changes_total"), BY("event", staged),
     .help = "Large changes that bypass the log. Missed: the commit came first."},
    {COUNTER("debros_staged_bytes_total"), BY("direction", staged_bytes),
     .help = "Bytes of the pages of large changes, between members."},

    {GAUGE("debros_group_has_leader"), .write = group_has_leader, .needs_all = true,
     .help = "1 if this member's replica of a group above 0 knows a leader, else 0."},
    {GAUGE("debros_group_is_leader"), .write = group_is_leader, .needs_all = true,
     .help = "1 if this member leads a group above 0, else 0."},
    {GAUGE("debros_group_commit_index"), .write = group_commit_index, .needs_all = true,
     .help = "The last committed entry in the log of a group above 0."},
    {GAUGE("debros_group_applied_index"), .write = group_applied_index,
     .needs_all = true,
     .help = "The last entry of a group above 0 that is in the databases here."},
    {COUNTER("debros_group_leader_changes_total"), .write = group_leader_changes,
     .needs_all = true,
     .help = "New leaders that the replica of a group above 0 has seen."},
    {COUNTER("debros_group_read_rounds_total"), .write = group_read_rounds,
     .needs_all = true,
     .help = "Batches of reads that have asked the voters of a group above 0."},
    {COUNTER("debros_group_lease_reads_total"), .write = group_lease_reads,
     .needs_all = true,
     .help = "Batches of reads under the read lease of a group above 0."},
    {GAUGE("debros_group_voters"), .write = group_voters,
     .needs_all = true,
     .help = "Voters of a group above 0."},
    {GAUGE("debros_group_voters_reachable"), .write = group_voters_reachable,
     .needs_all = true,
     .help = "Voters of a group above 0 that this member reaches, with itself."},
    {GAUGE("debros_groups"), .write = group_states,
     .needs_all = true,
     .help = "The groups of the cluster, with group 0, by their health."},

    {COUNTER("debros_requests_total"), .write = request_counts,
     .help = "Requests of this member's program and clients that have ended."},
    {HISTOGRAM("debros_request_duration_seconds"), .write = request_durations,
     .help = "Time from the arrival of a request at this member to its answer."},
    {GAUGE("debros_requests_pending"), .at = AT(pending),
     .help = "Requests that wait for their answer."},
    {COUNTER("debros_requests_forwarded_total"), .at = AT(sql.forwards),
     .help = "Requests of clients that this member has passed on to another one."},
    {COUNTER("debros_transactions_total"), BY("outcome", outcomes),
     .help = "Interactive transactions with writes that have ended, except by a "
             "rollback."},

    {GAUGE("debros_namespaces"), .at = AT(namespaces.n_readable),
     .help = "Namespaces that the caller may read."},
    {GAUGE("debros_database_size_bytes"), .write = database_sizes,
     .help = "Bytes that a namespace uses in its database."},
    {GAUGE("debros_database_limit_bytes"), .write = database_limits,
     .help = "The size at which a namespace is full, if it has a limit."},
    {GAUGE("debros_backup_timestamp_seconds"), .write = backup_times,
     .help = "Unix time of the last automatic backup of a namespace, by any member."},
    {GAUGE("debros_archived_until_timestamp_seconds"), .at = AT(archived_until),
     .help = "Unix time before which the archive has all writes, if there is one."},
    {GAUGE("debros_wal_size_bytes"), .at = AT(wal_size), .needs_all = true,
     .help = "Size of the WAL files of all databases."},
    {GAUGE("debros_disk_free_bytes"), .at = AT(disk_free),
     .help = "Free space on the fullest disk of the data folder."},
    {GAUGE("debros_disk_reserve_bytes"), .at = AT(disk_reserve),
     .help = "Free space that ordinary writes must leave."},
    {HISTOGRAM("debros_log_flush_duration_seconds"), .at = AT(host.log_flush),
     .help = "Time to make a batch of log entries durable."},
    {HISTOGRAM("debros_apply_duration_seconds"), .at = AT(host.apply),
     .help = "Time to run a batch of writes, or to apply a batch of committed entries."},

    {GAUGE("debros_subscriptions"), .at = AT(subscriptions),
     .help = "Subscriptions of this member's program, and patterns of its clients."},
    {COUNTER("debros_pubsub_messages_total"), BY("direction", messages),
     .help = "Messages of topics."},
    {COUNTER("debros_pubsub_lost_total"), BY("reason", losses),
     .help = "Messages that have not reached a subscriber."},

    {GAUGE("debros_consumer_lag_messages"), .write = consumer_lags,
     .help = "Messages of a stream that a consumer has not taken yet."},
    {GAUGE("debros_consumer_pending_messages"), .write = consumer_pending,
     .help = "Messages that a consumer has taken, and not acknowledged."},

    {GAUGE("debros_connections"), .at = AT(connections),
     .help = "Connected members, clients and other peers."},
    {COUNTER("debros_network_bytes_total"), BY("direction", traffic),
     .help = "Bytes of all connections, with their encryption."},
    {COUNTER("debros_swarm_refused_total"), BY("reason", refusals),
     .help = "Connections, streams and messages that this member has refused or ended."},
    {GAUGE("debros_circuits"), .at = AT(swarm.circuits),
     .help = "Connections of this member that lead through a relay."},
    {COUNTER("debros_circuit_requests_total"), .at = AT(swarm.circuits_asked),
     .help = "Requests for a circuit that this member has sent to relays."},
    {GAUGE("debros_relay_circuits"), .at = AT(swarm.relaying),
     .help = "Circuits between other members that lead through this member."},
    {COUNTER("debros_relay_circuits_total"), .at = AT(swarm.relayed),
     .help = "Circuits that this member has opened for other members."},
    {COUNTER("debros_relay_bytes_total"), .at = AT(swarm.relayed_bytes),
     .help = "Bytes that this member has passed on for other members."},
    {HISTOGRAM("debros_peer_rtt_seconds"), .at = AT(swarm.member_rtt),
     .help = "Round-trip time of pings to other members."},
    {HISTOGRAM("debros_loop_lag_seconds"), .at = AT(host.loop_lag),
     .help = "Time that the node thread needs for one turn. Other events wait so long."},

    {COUNTER("process_cpu_seconds_total"), SECONDS(host.process.cpu_us),
     .help = "User and system time of the process."},
    {GAUGE("process_resident_memory_bytes"), .at = AT(host.process.resident_bytes),
     .help = "Resident memory of the process."},
    {GAUGE("process_virtual_memory_bytes"), .at = AT(host.process.virtual_bytes),
     .help = "Virtual memory of the process."},
    {GAUGE("process_open_fds"), .at = AT(host.process.open_fds),
     .help = "Open file descriptors of the process."},
    {GAUGE("process_max_fds"), .at = AT(host.process.max_fds),
     .help = "The limit for open file descriptors."},
    {GAUGE("process_threads"), .at = AT(host.process.threads),
     .help = "Threads of the process."},
    {GAUGE("process_start_time_seconds"), SECONDS(host.process.start_us),
     .help = "Unix time of the start of the process."},
};
/* clang-format on */

static const void *field(const struct dbr_metrics_values *values, size_t at)
{
    return (const char *)values + at;
}

static void write_samples(struct dbr_buf *out, const struct row *row,
                          const struct dbr_metrics_values *values)
{
    if (row->write != NULL) {
        row->write(out, values);
    } else if (row->type == DEBROS_METRIC_HISTOGRAM) {
        write_histogram(out, NULL, field(values, row->at));
    } else if (row->series != NULL) {
        for (const struct series *s = row->series; s->value != NULL; s++) {
            write_number(out, row->label, s->value,
                         *(const uint64_t *)field(values, s->at));
        }
    } else {
        struct dbr_sample sample = {.decimals = row->decimals,
                                    .number = *(const uint64_t *)field(values, row->at)};
        if (sample.number != UINT64_MAX) {
            dbr_metrics_write_sample(out, &sample);
        }
    }
}

void dbr_metrics_table_write(struct dbr_buf *out, const struct dbr_core *core,
                             const struct dbr_host *host, const debros_health *health,
                             const struct dbr_caller *caller, dbr_time now)
{
    struct dbr_metrics_values *values = dbr_calloc(1, sizeof(*values));
    if (values == NULL) {
        out->failed = true;
        return;
    }
    bool reads_all = dbr_metrics_may_read(core->access, caller, DBR_ALL_NAMESPACES);
    dbr_metrics_values_collect(values, core, host, caller, now);
    values->health = health;
    dbr_metrics_write_head(out, health->node_id);
    for (size_t i = 0; i < DBR_COUNT(rows); i++) {
        dbr_metrics_write_metric(out, rows[i].type, rows[i].name, rows[i].help);
        if (reads_all || !rows[i].needs_all) {
            write_samples(out, &rows[i], values);
        }
    }
    dbr_free(values);
}
