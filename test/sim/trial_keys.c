/* One key after the other gets a role and loses it. Then the rows of its namespace are
 * counted: no later row may be of this key. */
#include "trial.h"

static void new_key(struct sim_trial *t)
{
    struct dbr_keypair pair;
    struct sim_trial_key *key = &t->keys[++t->n_keys];
    dbr_keypair_generate(&pair, &t->rng);
    dbr_peer_id_from_key(&key->peer, pair.public_key);
    dbr_peer_id_text(&key->peer, key->text);
    key->space = sim_trial_pick(t, t->n_ready);
    key->scope = sim_trial_pick(t, 3) == 0 ? "*" : t->spaces[key->space].name;
    key->last_row = -1;
    t->key_step = SIM_KEY_ADMIT;
}

/* A key whose grant is in doubt is given up: that could come after its revocation. */
static void on_step(struct sim_trial *t, const struct sim_call *call, int status)
{
    t->is_key_busy = false;
    if (t->key_step == SIM_KEY_ADMIT && status == 0) {
        t->key_step = SIM_KEY_GRANT;
    } else if (t->key_step == SIM_KEY_GRANT) {
        t->key_step = status == 0 ? SIM_KEY_REVOKE : SIM_KEY_NEW;
    } else if (t->key_step == SIM_KEY_REVOKE &&
               (status == 0 || status == DEBROS_ENOTFOUND)) {
        t->key_step = SIM_KEY_COUNT;
    } else if (t->key_step == SIM_KEY_COUNT && status == 0) {
        t->keys[t->n_keys].last_row = call->op->request.sql->results->cells->as.integer;
        t->n_revoked++;
        t->key_step = SIM_KEY_NEW;
    }
}

void sim_trial_keys_tick(struct sim_trial *t)
{
    static const enum dbr_request_type types[] = {[SIM_KEY_ADMIT] = DBR_REQUEST_NS_GRANT,
                                                  [SIM_KEY_GRANT] = DBR_REQUEST_NS_GRANT,
                                                  [SIM_KEY_REVOKE] =
                                                      DBR_REQUEST_NS_REVOKE,
                                                  [SIM_KEY_COUNT] = DBR_REQUEST_QUERY};
    bool waits = t->key_step != SIM_KEY_COUNT && sim_trial_pick(t, 12) != 0;
    if (t->n_ready == 0 || t->is_key_busy || waits || t->n_keys + 2 >= SIM_TRIAL_KEYS) {
        return;
    }
    if (t->key_step == SIM_KEY_NEW) {
        new_key(t);
    }
    const struct sim_trial_key *key = &t->keys[t->n_keys];
    struct sim_call *call = sim_trial_call(t, types[t->key_step], key->space);
    if (call != NULL) {
        struct dbr_request *request = &call->op->request;
        request->subject = key->text;
        request->rights = DBR_RIGHTS_ALL;
        /* With a role in "default", the key stays a tenant after its revocation. */
        request->target = t->key_step == SIM_KEY_ADMIT ? "default" : key->scope;
        call->op->statements[0].sql = "SELECT count(*) FROM t";
        t->is_key_busy = true;
        sim_trial_send(t, call, on_step);
    }
}
