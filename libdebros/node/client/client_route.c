/* Chooses the member that serves a client or a joining node, and drops members that are
 * of no use. */
#include "client/client_route.h"

#include <stdarg.h>
#include <stdio.h>

#include "client/client.h"
#include "client/client_requests.h"
#include "client/leaders.h"
#include "discovery/mdns_link.h"
#include "frame/contacts.h"
#include "frame/effects.h"
#include "frame/frame.h"
#include "group/group.h"
#include "messaging/pubsub_link.h"
#include "pubsub/pubsub.h"
#include "sessions/result_cursor.h"
#include "sessions/streams/reader.h"
#include "sessions/streams/take.h"
#include "sessions/watch.h"
#include "sql/sql.h"
#include "swarm/swarm.h"

#define FALLBACK_MS  2500 /* a given member may be silent so long */
#define EXPLAIN_SIZE 400

bool dbr_client_is_joiner(const struct dbr_core *core)
{
    return core->config.mode == DBR_CORE_JOINER;
}

void dbr_client_set_ready(struct dbr_core *core)
{
    struct dbr_effect effect = {.type = DBR_CORE_READY};
    if (!core->client->is_ready) {
        core->client->is_ready = true;
        dbr_core_effect(core, &effect);
    }
}

void dbr_client_choose_route(struct dbr_core *core, dbr_time now)
{
    struct dbr_contact *best =
        dbr_contacts_best(core->contacts, &core->client->leader, &core->route, now);
    core->route = best != NULL ? best->peer : (struct dbr_peer_id){0};
    core->pubsub->look_at = now;
    if (best == NULL) {
        core->client->grow_at = now;
    }
    dbr_leaders_choose(core, now);
}

const char dbr_client_refusal[] =
    "the cluster has removed the key of this client: its last role was revoked, or its "
    "machine was removed; ask for a role, or use another admin key";

/* Fails the requests that would otherwise wait for ever. The client still asks the
 * members from time to time, because its key may be listed again. */
static void end_all(struct dbr_core *core, dbr_time now)
{
    const int reason = DEBROS_REASON_UNKNOWN_KEY;
    core->client->is_refused = true;
    dbr_log(core->config.logger, DEBROS_LOG_ERROR, "core", "%s", dbr_client_refusal);
    dbr_pubsub_give_up(core->pubsub->machine, DEBROS_EACCES, dbr_client_refusal, now);
    dbr_watches_end(core, DEBROS_EACCES, reason, dbr_client_refusal);
    dbr_stream_readers_refuse(core, DEBROS_EACCES, reason, dbr_client_refusal);
    dbr_stream_takes_refuse(core, DEBROS_EACCES, reason, dbr_client_refusal, now);
    dbr_result_cursors_end(core, NULL, DEBROS_EACCES, dbr_client_refusal);
    dbr_sql_refuse(dbr_group_sql(core->group), DEBROS_EACCES, dbr_client_refusal, now);
    dbr_client_requests_refuse(core, DEBROS_EACCES, dbr_client_refusal, now);
}

void dbr_client_plan_fallback(struct dbr_core *core, dbr_time now)
{
    uint32_t half = core->config.connect_ms / 2;
    core->client->fallback_at =
        core->config.n_fallback == 0
            ? DBR_TIME_NEVER
            : dbr_time_add(now, half < FALLBACK_MS ? half : FALLBACK_MS);
}

void dbr_client_fall_back(struct dbr_core *core, dbr_time now)
{
    if (core->client->is_ready || core->client->fallback_at > now) {
        return;
    }
    core->client->fallback_at = DBR_TIME_NEVER;
    for (size_t i = core->bootstrap.n - core->config.n_fallback; i < core->bootstrap.n;
         i++) {
        (void)dbr_contacts_add(core->contacts, &core->bootstrap.addrs[i]);
    }
}

static void give_up(struct dbr_core *core, dbr_time now)
{
    char why[EXPLAIN_SIZE];
    int status = dbr_contacts_hopeless(core->contacts);
    if (status == DEBROS_EACCES && core->client->is_ready && !core->client->is_refused &&
        !dbr_client_is_joiner(core)) {
        end_all(core, now);
        return;
    }
    if (core->mdns->machine != NULL && status != DEBROS_EACCES) {
        return; /* other nodes have its old addresses now; the network may know the new
                   ones */
    }
    if (status != 0 && !core->client->is_ready && !core->is_joined) {
        dbr_contacts_explain(core->contacts, why, sizeof(why));
        dbr_core_fatal_for(core, status, dbr_contacts_reason(core->contacts), "%s", why);
    }
}

/* The exchange with a member has ended or could not begin. */
void dbr_client_failed(struct dbr_core *core, struct dbr_contact *contact, int status,
                       int reason, const char *why, dbr_time now)
{
    bool was_ready = contact->state == DBR_CONTACT_READY;
    /* Subscriptions and watches only wait, so nothing else tells their program. */
    bool is_replaced = core->client->is_ready && reason == DEBROS_REASON_OTHER_CLUSTER &&
                       contact->reason != reason;
    dbr_log(core->config.logger, is_replaced ? DEBROS_LOG_WARN : DEBROS_LOG_INFO, "core",
            "member: %s%s", why,
            is_replaced ? ". If the cluster was recovered, restart this program" : "");
    dbr_contact_failed(contact, status, why, core->config.retry_delay_ms, core->rng, now);
    contact->reason = reason;
    if (was_ready && status != DEBROS_EACCES) {
        dbr_contacts_forget_refusals(core->contacts, now); /* it knew the key until now */
    }
    dbr_client_requests_take_back(core, &contact->peer, now);
    if (was_ready) {
        dbr_client_choose_route(core, now);
        dbr_client_send_waiting(core, now);
    } else if (contact->lead.has_place) {
        dbr_leaders_choose(core, now); /* it may have another address */
    }
    /* The others would refuse this key too. */
    if (!core->client->is_ready && core->client->fallback_at != DBR_TIME_NEVER &&
        status != DEBROS_EACCES) {
        core->client->fallback_at = now;
        return;
    }
    give_up(core, now);
}

void dbr_client_drop(struct dbr_core *core, struct dbr_contact *contact, int status,
                     int reason, dbr_time now, const char *format, ...)
{
    char why[EXPLAIN_SIZE];
    struct dbr_peer_id peer = contact->peer;
    va_list args;
    va_start(args, format);
    vsnprintf(why, sizeof(why), format, args);
    va_end(args);
    dbr_client_failed(core, contact, status, reason, why, now);
    dbr_swarm_disconnect(core->swarm, &peer, now);
}

const char *dbr_client_place(const struct dbr_contact *contact,
                             char text[DBR_MULTIADDR_TEXT_SIZE])
{
    return dbr_multiaddr_text(dbr_contact_addr(contact), text);
}
