#include "command/description.h"

#include "command/tx.h"

const debros_statement *dbr_description_command(struct dbr_arena *arena, uint64_t seed,
                                                const char *sql)
{
    const debros_value params[] = {dbr_sql_integer(seed), dbr_sql_text(sql)};
    debros_statement command = {DBR_COMMAND(DBR_CMD_DESCRIBE),
                                dbr_arena_memdup(arena, params, sizeof(params)), 2};
    return command.params == NULL ? NULL
                                  : dbr_arena_memdup(arena, &command, sizeof(command));
}

bool dbr_description_ends_trial(const struct dbr_sql_transaction *request)
{
    size_t n = request->n_statements;
    return n > 1 && dbr_command_is(&request->statements[n - 1], DBR_CMD_DESCRIBE) &&
           dbr_tx_step_of(request->statements) == DBR_TX_TRY;
}

static bool is_sound(const struct dbr_sql_reply *reply)
{
    if (reply->n_results != DBR_DESCRIPTION_RESULTS) {
        return false;
    }
    const debros_result *params = &reply->results[DBR_DESCRIPTION_PARAMS];
    const debros_result *kind = &reply->results[DBR_DESCRIPTION_KIND];
    if (reply->results[DBR_DESCRIPTION_COLUMNS].n_rows != 0 || params->n_columns != 1 ||
        kind->n_rows != 1 || kind->n_columns != 2) {
        return false;
    }
    for (size_t i = 0; i < params->n_rows; i++) {
        if (params->cells[i].type != DEBROS_TEXT &&
            params->cells[i].type != DEBROS_NULL) {
            return false;
        }
    }
    return kind->cells[0].type == DEBROS_INTEGER && kind->cells[1].type == DEBROS_INTEGER;
}

void dbr_description_fail_old(struct dbr_sql_reply *reply)
{
    (void)dbr_sql_reply_fail(reply, DEBROS_ESTATE,
                             "the member that answers cannot describe a statement: "
                             "update it to libdebros 0.8 or later");
    reply->reason = DEBROS_REASON_OLD_VERSION;
    reply->failed = 0;
}

void dbr_description_check(struct dbr_sql_reply *reply)
{
    if (reply->reason == DEBROS_REASON_OLD_VERSION) {
        dbr_description_fail_old(reply);
    } else if (reply->status == 0 && !is_sound(reply)) {
        (void)dbr_sql_reply_fail(reply, DEBROS_EPROTO,
                                 "the member's answer is malformed");
    }
}
