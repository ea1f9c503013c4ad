/* The log operations that create a cluster, or start a new one from the data of one
 * member, or begin a replica of another group. */
#include "frame/bootstrap.h"

#include "base/arena.h"
#include "base/buf.h"
#include "base/bytes.h"
#include "base/rng.h"
#include "cluster/commands.h"
#include "cluster/recovery/recovery.h"
#include "cluster/server_id.h"
#include "command/codec.h"
#include "command/types.h"
#include "consensus/consensus.h"
#include "consensus/log_op.h"
#include "crypto/keypair.h"
#include "frame/frame.h"
#include "frame/replica_job.h"
#include "multi/peer_id.h"

static struct dbr_log_op *op_create(struct dbr_arena *arena, enum dbr_log_op_type type,
                                    uint64_t seq)
{
    struct dbr_log_op *op = dbr_arena_calloc(arena, 1, sizeof(*op));
    if (op != NULL) {
        op->type = type;
        op->seq = seq;
    }
    return op;
}

static int first_entries(struct dbr_log_entry entries[2], struct dbr_arena *arena,
                         uint64_t term, struct dbr_buf *configuration,
                         struct dbr_buf *command)
{
    if (configuration->failed || command->failed) {
        return DEBROS_ENOMEM;
    }
    void *one = dbr_arena_memdup(arena, configuration->data, configuration->len);
    void *two = dbr_arena_memdup(arena, command->data, command->len);
    entries[0] = (struct dbr_log_entry){term, DBR_ENTRY_CHANGE,
                                        dbr_bytes(one, configuration->len)};
    entries[1] =
        (struct dbr_log_entry){term, DBR_ENTRY_COMMAND, dbr_bytes(two, command->len)};
    return one == NULL || two == NULL ? DEBROS_ENOMEM : 0;
}

static bool add_transaction(struct dbr_buf *out, struct dbr_sql_transaction *transaction,
                            const struct dbr_commands *commands)
{
    transaction->key.seq++;
    transaction->statements = commands->statements;
    transaction->n_statements = commands->n;
    transaction->expect = commands->expect;
    dbr_sql_entry_add(out, transaction);
    return !commands->failed;
}

static int build_command(struct dbr_buf *out, const struct dbr_beginning *b)
{
    struct dbr_sql_transaction transaction = {.ns = DBR_SQL_SYSTEM_NAMESPACE};
    dbr_rng_fill(b->rng, transaction.key.client, sizeof(transaction.key.client));
    /* A new group can have members that are older than its founder. */
    dbr_sql_entry_head(out, DBR_LEVEL_FOR_GROUPS, b->wall_ms, dbr_rng_u64(b->rng));
    return add_transaction(out, &transaction, b->commands) &&
                   (b->more == NULL || add_transaction(out, &transaction, b->more))
               ? 0
               : DEBROS_ENOMEM;
}

static uint64_t last_index(const struct dbr_log_state *state)
{
    return state->n_entries > 0 ? state->first_index + state->n_entries - 1
                                : state->snapshot_index;
}

int dbr_bootstrap_begin(struct dbr_log_op **ops, const struct dbr_beginning *b)
{
    char address[DBR_PEER_ID_TEXT_SIZE];
    struct dbr_buf configuration = {0};
    struct dbr_buf command = {0};
    struct dbr_log_op *term = op_create(b->arena, DBR_LOG_TERM, 1);
    struct dbr_log_op *append = op_create(b->arena, DBR_LOG_APPEND, 2);
    struct dbr_log_entry *entries = dbr_arena_calloc(b->arena, 2, sizeof(*entries));
    if (term == NULL || append == NULL || entries == NULL) {
        return DEBROS_ENOMEM;
    }
    term->value = b->state == NULL ? 1 : b->state->term + 1;
    term->next = append;
    append->index = b->state == NULL ? 1 : last_index(b->state) + 1;
    append->entries = entries;
    append->n_entries = 2;
    *ops = term;
    int err = dbr_consensus_bootstrap_entry(&configuration, b->server,
                                            dbr_peer_id_text(&b->node, address));
    if (err == 0) {
        err = build_command(&command, b);
    }
    if (err == 0) {
        err = first_entries(entries, b->arena, term->value, &configuration, &command);
    }
    dbr_buf_finish(&configuration);
    dbr_buf_finish(&command);
    return err;
}

int dbr_core_bootstrap(struct dbr_log_op **ops, struct dbr_arena *arena,
                       const uint8_t cluster_id[DBR_CLUSTER_ID_SIZE],
                       const uint8_t node_key[DBR_PUBLIC_KEY_SIZE],
                       const uint8_t operator_key[DBR_PUBLIC_KEY_SIZE],
                       struct dbr_rng *rng, int64_t wall_ms)
{
    return dbr_core_recover(ops, arena, NULL, cluster_id, node_key, operator_key, NULL, 0,
                            rng, wall_ms);
}

int dbr_core_recover(struct dbr_log_op **ops, struct dbr_arena *arena,
                     const struct dbr_log_state *state,
                     const uint8_t cluster_id[DBR_CLUSTER_ID_SIZE],
                     const uint8_t node_key[DBR_PUBLIC_KEY_SIZE],
                     const uint8_t *operator_key, const char *sure, uint64_t leap,
                     struct dbr_rng *rng, int64_t wall_ms)
{
    struct dbr_commands commands;
    struct dbr_commands for_groups;
    struct dbr_peer_id operator_id = {0};
    struct dbr_beginning b = {.arena = arena,
                              .state = state,
                              .commands = &commands,
                              .rng = rng,
                              .wall_ms = wall_ms};
    dbr_peer_id_from_key(&b.node, node_key);
    b.server = dbr_server_id(&b.node);
    if (operator_key != NULL) {
        dbr_peer_id_from_key(&operator_id, operator_key);
    }
    dbr_commands_init(&commands, arena);
    if (state == NULL) {
        dbr_commands_bootstrap(&commands, cluster_id, &b.node, &operator_id);
    } else {
        dbr_commands_recover(&commands, cluster_id, &b.node, &operator_id);
        dbr_recovery_mark(&commands, leap);
        dbr_commands_init(&for_groups, arena);
        dbr_recovery_send_away(&for_groups, sure);
        b.more = &for_groups;
    }
    return dbr_bootstrap_begin(ops, &b);
}

/* The files are the snapshot with which the log begins. So the indexes go on rising. */
static int begin_with_seed(struct dbr_replica_job *job, struct dbr_beginning b,
                           const struct dbr_replica_seed *seed)
{
    const struct dbr_log_state state = {.snapshot_index = seed->index};
    struct dbr_log_op *install = op_create(&job->arena, DBR_LOG_INSTALL, 2);
    job->seed = *seed;
    job->seed.names = dbr_arena_strdup(&job->arena, seed->names);
    if (seed->checkpoint.len > 0) {
        job->seed.checkpoint.data =
            dbr_arena_memdup(&job->arena, seed->checkpoint.data, seed->checkpoint.len);
        install = job->seed.checkpoint.data != NULL ? install : NULL;
    }
    b.state = &state;
    if (install == NULL || job->seed.names == NULL ||
        dbr_bootstrap_begin(&job->first, &b) != 0) {
        return DEBROS_ENOMEM;
    }
    struct dbr_log_op *append = job->first->next;
    install->index = install->configuration_index = seed->index;
    install->term = job->first->value;
    install->keep_from = append->index;
    install->configuration = append->entries[0].data;
    install->next = append;
    job->first->next = install;
    append->seq++;
    return 0;
}

/* An empty replica gets a term too, so that it differs from one that has lost its log. */
int dbr_bootstrap_replica(struct dbr_replica_job *job, const struct dbr_core *core,
                          const struct dbr_commands *first,
                          const struct dbr_replica_seed *seed)
{
    const struct dbr_beginning b = {.arena = &job->arena,
                                    .commands = first,
                                    .server = job->number,
                                    .node = core->self,
                                    .rng = core->rng,
                                    .wall_ms = core->wall_ms};
    if (seed != NULL) {
        return begin_with_seed(job, b, seed);
    }
    if (first != NULL) {
        return dbr_bootstrap_begin(&job->first, &b);
    }
    job->first = op_create(&job->arena, DBR_LOG_TERM, 1);
    if (job->first == NULL) {
        return DEBROS_ENOMEM;
    }
    job->first->value = 1;
    return 0;
}
