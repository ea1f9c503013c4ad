#include "trial_erasures.h"

#include <stdio.h>

#define TABLE "old(x)"

static void on_step(struct sim_trial *t, const struct sim_call *call, int status)
{
    struct sim_erasures *erasures = call->data;
    erasures->is_busy = false;
    if (erasures->step == SIM_ERASURE_CREATE &&
        (status == 0 || status == DEBROS_EEXISTS)) {
        erasures->step = SIM_ERASURE_FILL;
    } else if (erasures->step == SIM_ERASURE_FILL && status == 0) {
        erasures->step = SIM_ERASURE_ERASE;
    } else if (erasures->step == SIM_ERASURE_FILL && status == DEBROS_ENOTFOUND) {
        sim_fail(&t->w, "%s was created: %s", call->op->request.ns,
                 call->op->request.detail);
    } else if (erasures->step == SIM_ERASURE_ERASE &&
               (status == 0 || status == DEBROS_ENOTFOUND)) {
        erasures->step = SIM_ERASURE_CREATE;
        erasures->n++;
    }
}

void sim_erasures_tick(struct sim_trial *t, struct sim_erasures *erasures)
{
    static const enum dbr_request_type types[] = {
        [SIM_ERASURE_CREATE] = DBR_REQUEST_NS_CREATE_IN,
        [SIM_ERASURE_FILL] = DBR_REQUEST_EXEC,
        [SIM_ERASURE_ERASE] = DBR_REQUEST_NS_DROP};
    if (erasures->is_busy || erasures->n == SIM_ERASURES_MAX ||
        sim_trial_pick(t, 20) != 0) {
        return;
    }
    struct sim_call *call = sim_trial_call(t, types[erasures->step], 0);
    if (call == NULL) {
        return;
    }
    struct dbr_request *request = &call->op->request;
    char *name = erasures->names[erasures->n];
    (void)snprintf(name, sizeof(erasures->names[0]), "x%d", (uint8_t)erasures->n);
    request->ns = request->target = name;
    request->number =
        erasures->step == SIM_ERASURE_ERASE ? DBR_DROP_ERASE : DEBROS_NEW_GROUP;
    call->op->statements[0].sql = "CREATE TABLE IF NOT EXISTS " TABLE;
    call->data = erasures;
    erasures->is_busy = true;
    sim_trial_send(t, call, on_step);
}

/* A creation whose outcome was unknown may have come after the erasure. */
void sim_erasures_check(struct sim_trial *t, const struct sim_erasures *erasures)
{
    struct sim_world *w = &t->w;
    for (int i = 0; i < erasures->n && w->result->why[0] == '\0'; i++) {
        const char *name = erasures->names[i];
        struct sim_op *op = sim_ns_op(w, sim_trial_node(t), DBR_REQUEST_NS_CREATE, name);
        int status = sim_test_run(w, op, 30000);
        if (status != 0 && status != DEBROS_EEXISTS) {
            sim_fail(w, "%s cannot be created again: %s", name, op->request.detail);
        }
        sim_op_free(op);
        op = sim_ns_op(w, sim_trial_node(t), DBR_REQUEST_EXEC, name);
        op->statements[0].sql = "CREATE TABLE " TABLE;
        sim_op_must(w, op);
    }
}
