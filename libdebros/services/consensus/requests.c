#include "consensus/requests.h"

#include <string.h>

#include "base/failpoint.h"
#include "consensus/internal.h"

int dbr_requests_submit(struct dbr_consensus *c, enum dbr_entry_type type,
                        debros_bytes data)
{
    const struct dbr_log_entry entry = {.term = c->view.term, .type = type, .data = data};
    if (!dbr_consensus_leads(c) || c->requests.transferee != 0) {
        return DEBROS_ENOTLEADER;
    }
    int rv = dbr_step_submit(c, &entry);
    return c->failed != 0 ? c->failed : rv;
}

/* ---- Commands --------------------------------------------------------------- */

int dbr_requests_propose(struct dbr_consensus *c, debros_bytes data, uint64_t *index,
                         uint64_t *term)
{
    DBR_FAILPOINT("consensus.requests.propose");
    uint64_t last = dbr_entries_last(&c->entries);
    if (!dbr_repair_is_ready(c)) {
        return DEBROS_ENOTLEADER;
    }
    if (data.len > DBR_ENTRY_SIZE_MAX) {
        return DEBROS_ELIMIT;
    }
    if (last >= c->view.commit + DBR_REQUESTS_IN_FLIGHT_MAX) {
        return DEBROS_EBUSY;
    }
    int rv = dbr_requests_submit(c, DBR_ENTRY_COMMAND, data);
    if (rv == 0) {
        *index = last + 1;
        *term = c->view.term;
    }
    return rv;
}

/* ---- Changes of the members ------------------------------------------------- */

static void end_change(struct dbr_consensus *c, int status)
{
    DBR_FAILPOINT("consensus.requests.end_change");
    c->requests.step = DBR_CHANGE_NONE;
    dbr_consensus_push(
        c, &(struct dbr_event_item){.type = DBR_CONSENSUS_CHANGED, .status = status});
}

static int check_change(const struct dbr_consensus *c)
{
    if (!dbr_repair_is_ready(c) || c->requests.transferee != 0) {
        return DEBROS_ENOTLEADER;
    }
    return c->requests.step != DBR_CHANGE_NONE ||
                   dbr_history_newest_index(&c->members) > c->applied
               ? DEBROS_EBUSY
               : 0;
}

/* Not the last voter. Nor the leader itself: when it crashes with that entry in its log
 * alone, it does not stand for election any more and refuses its vote to the others,
 * whose logs are shorter. It hands over first. */
static bool may_demote(const struct dbr_consensus *c, uint64_t id)
{
    return c->config.bare ||
           (id != c->config.id &&
            !dbr_configuration_is_sole_voter(dbr_history_newest(&c->members), id));
}

/* Takes the configuration. */
static int write_change(struct dbr_consensus *c, struct dbr_configuration *configuration)
{
    DBR_FAILPOINT("consensus.requests.write_change");
    struct dbr_requests *q = &c->requests;
    struct dbr_buf bytes = {0};
    int rv = dbr_configuration_encode(configuration, &bytes);
    if (rv == 0) {
        rv = dbr_requests_submit(c, DBR_ENTRY_CHANGE, dbr_bytes(bytes.data, bytes.len));
    }
    if (rv == 0) {
        q->step = DBR_CHANGE_WRITTEN;
        q->term = c->view.term;
        q->index = dbr_entries_last(&c->entries);
    }
    dbr_buf_finish(&bytes);
    dbr_configuration_finish(configuration);
    return rv;
}

static int write_role(struct dbr_consensus *c, uint64_t id, enum dbr_server_role role)
{
    struct dbr_configuration next;
    int rv = dbr_configuration_copy(&next, dbr_history_newest(&c->members));
    if (rv != 0) {
        return rv;
    }
    dbr_configuration_find(&next, id)->role = role;
    return write_change(c, &next);
}

int dbr_requests_add(struct dbr_consensus *c, uint64_t id, const char *address)
{
    DBR_FAILPOINT("consensus.requests.add");
    const struct dbr_configuration *members = dbr_history_newest(&c->members);
    const struct dbr_server *known = dbr_configuration_find(members, id);
    struct dbr_configuration next;
    int rv = check_change(c);
    if (rv != 0) {
        return rv;
    }
    if (known != NULL && known->role == DBR_SERVER_SPARE &&
        strcmp(known->address, address) == 0) {
        return write_role(c, id, DBR_SERVER_STANDBY); /* an older program's half way */
    }
    rv = dbr_configuration_copy(&next, members);
    if (rv == 0) {
        rv = dbr_configuration_add(&next, id, dbr_bytes_str(address), DBR_SERVER_STANDBY);
    }
    if (rv != 0) {
        dbr_configuration_finish(&next);
        return rv;
    }
    return write_change(c, &next);
}

int dbr_requests_assign(struct dbr_consensus *c, uint64_t id, enum dbr_server_role role)
{
    DBR_FAILPOINT("consensus.requests.assign");
    struct dbr_requests *q = &c->requests;
    const struct dbr_server *known =
        dbr_configuration_find(dbr_history_newest(&c->members), id);
    int rv = check_change(c);
    if (rv != 0) {
        return rv;
    }
    if (known == NULL || known->role == role ||
        (role != DBR_SERVER_VOTER && !may_demote(c, id))) {
        return DEBROS_EINVAL;
    }
    if (role != DBR_SERVER_VOTER ||
        dbr_step_match_index(c, id) == dbr_entries_last(&c->entries)) {
        return write_role(c, id, role);
    }
    q->step = DBR_CHANGE_CATCHING_UP;
    q->term = c->view.term;
    q->changed_id = id;
    dbr_step_catch_up(c, id);
    return 0;
}

int dbr_requests_remove(struct dbr_consensus *c, uint64_t id)
{
    const struct dbr_configuration *members = dbr_history_newest(&c->members);
    struct dbr_configuration next;
    int rv = check_change(c);
    if (rv != 0) {
        return rv;
    }
    if (dbr_configuration_find(members, id) == NULL || !may_demote(c, id)) {
        return DEBROS_EINVAL;
    }
    rv = dbr_configuration_copy(&next, members);
    if (rv != 0) {
        return rv;
    }
    dbr_configuration_remove(&next, id);
    return write_change(c, &next);
}

static bool settle_change(struct dbr_consensus *c)
{
    struct dbr_requests *q = &c->requests;
    if (q->step == DBR_CHANGE_NONE) {
        return false;
    }
    if (!dbr_consensus_leads(c) || c->view.term != q->term || c->failed != 0) {
        end_change(c, DEBROS_ENOTLEADER);
        return false;
    }
    if (q->step == DBR_CHANGE_WRITTEN) {
        if (c->applied >= q->index) {
            end_change(c, 0);
        }
        return false;
    }
    int rv = dbr_step_caught_up(c, q->changed_id);
    if (rv == DEBROS_EBUSY) {
        return false;
    }
    rv = rv != 0 ? rv : write_role(c, q->changed_id, DBR_SERVER_VOTER);
    if (rv != 0) {
        end_change(c, rv);
    }
    return true;
}

/* ---- Transfer --------------------------------------------------------------- */

/* The voter that holds most of the log. */
static uint64_t best_voter(const struct dbr_consensus *c)
{
    const struct dbr_configuration *members = dbr_history_newest(&c->members);
    const struct dbr_server *best = NULL;
    for (size_t i = 0; i < members->n; i++) {
        const struct dbr_server *s = &members->servers[i];
        if (s->role == DBR_SERVER_VOTER && s->id != c->config.id &&
            (best == NULL ||
             dbr_step_match_index(c, s->id) > dbr_step_match_index(c, best->id))) {
            best = s;
        }
    }
    return best != NULL ? best->id : 0;
}

int dbr_requests_transfer(struct dbr_consensus *c, uint64_t id)
{
    DBR_FAILPOINT("consensus.requests.transfer");
    struct dbr_requests *q = &c->requests;
    if (!dbr_consensus_leads(c)) {
        return DEBROS_ENOTLEADER;
    }
    if (q->transferee != 0) {
        return DEBROS_EBUSY;
    }
    id = id == 0 ? best_voter(c) : id;
    if (id == c->config.id ||
        !dbr_configuration_is_voter(dbr_history_newest(&c->members), id)) {
        return DEBROS_EINVAL;
    }
    q->transferee = id;
    q->told = false;
    q->catch_up_by = dbr_time_add(c->now, c->config.election_ms);
    q->transfer_by = dbr_time_add(c->now, 3 * (uint64_t)c->config.election_ms);
    return 0;
}

static void end_transfer(struct dbr_consensus *c, int status)
{
    c->requests.transferee = 0;
    dbr_consensus_push(
        c, &(struct dbr_event_item){.type = DBR_CONSENSUS_TRANSFERRED, .status = status});
}

/* libraft would tell a server to take over that still lacks entries, and stand still
 * until it gives up. So it hears of the transfer when the server has them all. */
static bool hand_over(struct dbr_consensus *c)
{
    struct dbr_requests *q = &c->requests;
    if (q->told) {
        if (!dbr_step_is_transferring(c)) {
            end_transfer(c, DEBROS_ETIMEDOUT);
            dbr_read_lease_handover_failed(c);
        }
        return false;
    }
    bool has_all =
        dbr_step_match_index(c, q->transferee) == dbr_entries_last(&c->entries);
    if (has_all && dbr_step_transfer(c, q->transferee) == 0) {
        q->told = true;
        dbr_read_lease_handover(c);
        return true;
    }
    if (c->now >= q->catch_up_by) {
        end_transfer(c, DEBROS_ETIMEDOUT);
    }
    return false;
}

static bool settle_transfer(struct dbr_consensus *c)
{
    const struct dbr_step_view *v = &c->view;
    if (c->requests.transferee == 0) {
        return false;
    }
    if (c->failed == 0 && dbr_consensus_leads(c)) {
        return hand_over(c);
    }
    if (v->role == DBR_CONSENSUS_FOLLOWER && v->leader != 0) {
        end_transfer(c, 0);
    } else if (c->now >= c->requests.transfer_by || c->failed != 0) {
        end_transfer(c, DEBROS_ETIMEDOUT); /* until then the election may go on */
    }
    return false;
}

bool dbr_requests_settle(struct dbr_consensus *c)
{
    bool any = settle_transfer(c);
    return settle_change(c) || any;
}
