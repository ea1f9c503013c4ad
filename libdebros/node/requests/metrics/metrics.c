#include "requests/metrics/metrics.h"

#include "base/detail.h"
#include "frame/frame.h"
#include "frame/operations.h"
#include "frame/request.h"
#include "health/health.h"
#include "requests/metrics/codec.h"
#include "requests/metrics/table.h"
#include "requests/metrics/values.h"

static struct dbr_operation *next_waiting(struct dbr_operation *op)
{
    while (op != NULL && (op->state != DBR_OPERATION_MEASURING ||
                          op->request->type != DBR_REQUEST_METRICS)) {
        op = op->hh.next;
    }
    return op;
}

bool dbr_metrics_are_wanted(const struct dbr_core *core)
{
    return next_waiting(core->operations->table) != NULL;
}

static int encode(struct dbr_buf *out, const struct dbr_core *core,
                  const struct dbr_operation *op, const struct dbr_host *host,
                  dbr_time now)
{
    int err = dbr_health_view(core, op->request, &op->caller, host, now);
    if (err == 0) {
        dbr_metrics_table_write(out, core, host, op->request->health, &op->caller, now);
    }
    op->request->health = NULL;
    return err == 0 && out->failed ? DEBROS_ENOMEM : err;
}

static void answer(struct dbr_core *core, struct dbr_operation *op, debros_bytes encoded,
                   dbr_time now)
{
    struct dbr_metrics for_peer = {.encoded = encoded};
    debros_detail detail = {{0}};
    int err = 0;
    if (op->stream != 0) {
        op->request->metrics = &for_peer; /* it is sent at once */
    } else {
        err = dbr_metrics_read_result(op->request, encoded, &detail);
    }
    dbr_operation_done(core, op, err, detail.text, now);
}

/* The requests of one caller share one answer. So a caller cannot keep the node thread
 * busy with many of them. */
void dbr_metrics_measured(struct dbr_core *core, const struct dbr_host *host,
                          dbr_time now)
{
    struct dbr_operation *op;
    if (host->metrics != NULL &&
        dbr_lags_refresh(core, host->metrics->namespaces,
                         dbr_metrics_count_usage(core, host->metrics), now)) {
        return;
    }
    while ((op = next_waiting(core->operations->table)) != NULL) {
        const struct dbr_caller caller = op->caller;
        struct dbr_buf encoded = {0};
        int err = encode(&encoded, core, op, host, now);
        while (op != NULL) {
            struct dbr_operation *next = next_waiting(op->hh.next);
            bool is_same = op->caller.kind == caller.kind &&
                           dbr_peer_id_equal(&op->caller.peer, &caller.peer);
            if (is_same && err != 0) {
                dbr_operation_done(core, op, err, NULL, now);
            } else if (is_same) {
                answer(core, op, dbr_bytes(encoded.data, encoded.len), now);
            }
            op = next;
        }
        dbr_buf_finish(&encoded);
    }
    dbr_lags_answered(core);
}

void dbr_metrics_write_result(struct dbr_buf *out, const struct dbr_request *request)
{
    if (request->metrics != NULL) {
        dbr_buf_add(out, request->metrics->encoded.data, request->metrics->encoded.len);
    }
}

int dbr_metrics_read_result(struct dbr_request *request, debros_bytes payload,
                            debros_detail *detail)
{
    struct dbr_metrics *metrics = dbr_arena_calloc(&request->arena, 1, sizeof(*metrics));
    int err = metrics != NULL ? dbr_metrics_decode(metrics, &request->arena, payload)
                              : DEBROS_ENOMEM;
    if (err != 0) {
        return dbr_detail_set(detail, err, "%s",
                              err == DEBROS_ENOMEM
                                  ? "out of memory"
                                  : "the member has sent malformed metrics");
    }
    request->metrics = metrics;
    return 0;
}
