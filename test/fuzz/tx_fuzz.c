/* The head and the outcome of a call of an interactive transaction. */
#include "base/check.h"
#include "fuzz.h"
#include "command/tx.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    debros_value blob = dbr_sql_blob(data, size);
    /* No sound head has the size of a list of predecessors, so they get only a part. */
    debros_value list = dbr_sql_blob(data, size > 0 ? size - data[size - 1] % size : 0);
    debros_value values[] = {blob, list, list};
    debros_result results[2] = {{.cells = values, .n_columns = 2, .n_rows = 1}};
    struct dbr_tx_outcome outcome;
    struct dbr_tx_head head;
    if (dbr_tx_head_decode(&head,
                           &(debros_statement){DBR_COMMAND(DBR_CMD_TX), values, 3})) {
        struct dbr_buf again = {0};
        dbr_tx_head_encode(&again, &head);
        dbr_assert(again.len == size);
        dbr_assert(head.predecessors.len % DBR_TX_PREDECESSOR_SIZE == 0);
        dbr_buf_finish(&again);
    }
    if (dbr_tx_outcome_decode(
            &outcome, &(struct dbr_sql_reply){.results = results, .n_results = 2})) {
        dbr_assert(outcome.detail.len + outcome.digests.len < size);
        dbr_assert(outcome.predecessors.len % DBR_TX_PREDECESSOR_SIZE == 0);
    }
    return 0;
}
