#include "trial_partitions.h"

#include <stdio.h>

#include "keys.h"

static void fill(struct sim_op *op, int number)
{
    (void)snprintf(op->text, sizeof(op->text), "k%d", number);
    op->request.ns = SIM_PARTED;
    if (op->request.type == DBR_REQUEST_EXEC) {
        keys_put(op, op->text, dbr_bytes_str("value"));
    } else {
        keys_command(op, DBR_CMD_KV_GET, op->text, 1);
    }
}

static void check_get(struct sim_trial *t, const struct sim_op *op)
{
    if (op->request.sql->results->n_rows != 1) {
        sim_fail(&t->w, "the key %s was acknowledged, and is not found", op->text);
    }
}

static void on_done(struct sim_trial *t, const struct sim_call *call, int status)
{
    struct sim_partitions *partitions = call->data;
    const struct dbr_request *request = &call->op->request;
    if (request->type == DBR_REQUEST_NS_CREATE_IN) {
        partitions->is_creating = false;
        partitions->is_created = status == 0 || status == DEBROS_EEXISTS;
    } else if (status == DEBROS_ENOTFOUND || status == DEBROS_EINVAL) {
        sim_fail(&t->w, "the key %s: %s", call->op->text, request->detail);
    } else if (status == 0 && request->type == DBR_REQUEST_EXEC) {
        partitions->acked[partitions->n_acked++] = (int)call->id;
    } else if (status == 0) {
        check_get(t, call->op);
    }
}

void sim_partitions_tick(struct sim_trial *t, struct sim_partitions *partitions)
{
    if (partitions->is_creating || partitions->n_puts == SIM_PUTS_MAX ||
        sim_trial_pick(t, 10) != 0) {
        return;
    }
    bool reads = partitions->n_acked > 0 && sim_trial_pick(t, 2) == 0;
    enum dbr_request_type type = reads ? DBR_REQUEST_QUERY : DBR_REQUEST_EXEC;
    struct sim_call *call =
        sim_trial_call(t, partitions->is_created ? type : DBR_REQUEST_NS_CREATE_IN, 0);
    if (call == NULL) {
        return;
    }
    call->data = partitions;
    if (!partitions->is_created) {
        call->op->request.target = SIM_PARTED;
        call->op->request.number = DEBROS_ANY_GROUP;
        call->op->request.partitions = SIM_PARTITIONS;
        partitions->is_creating = true;
    } else {
        call->id =
            reads ? partitions->acked[partitions->n_acked - 1] : partitions->n_puts++;
        fill(call->op, (int)call->id);
    }
    sim_trial_send(t, call, on_done);
}

void sim_partitions_check(struct sim_trial *t, const struct sim_partitions *partitions)
{
    for (int i = 0; i < partitions->n_acked && t->w.result->why[0] == '\0'; i++) {
        struct sim_op *op = sim_test_op(&t->w, sim_trial_node(t), DBR_REQUEST_QUERY);
        fill(op, partitions->acked[i]);
        if (sim_test_run(&t->w, op, 20000) == 0) {
            check_get(t, op);
        } else {
            sim_fail(&t->w, "the key %s cannot be read: %s", op->text,
                     op->request.detail);
        }
        sim_op_free(op);
    }
}
