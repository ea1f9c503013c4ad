#include "client/leaders.h"

#include "client/client.h"
#include "frame/contacts.h"
#include "frame/frame.h"
#include "group/group.h"
#include "group/status.h"
#include "sql/route/routes.h"

/* A program that ends sooner would only pay for the handshakes. */
#define YOUNG_MS 1000U
/* A group is in use if it has had a request within this time. */
#define USE_MS (2 * DBR_ROUTES_LOOK_MS)

static bool knows_groups(const struct dbr_core *core)
{
    return core->group != NULL && dbr_routes_view(core->router)->groups != NULL;
}

/* ---- The member of a group --------------------------------------------------------- */

static bool has_replica(const struct dbr_routed_group *group,
                        const struct dbr_peer_id *peer)
{
    for (size_t i = 0; i < DBR_SQL_MAX_REPLICAS; i++) {
        if (dbr_peer_id_equal(&group->replicas[i], peer)) {
            return true;
        }
    }
    return false;
}

/* The present member wins among equals, because each change makes writes wait. */
static int worth(const struct dbr_core *core, const struct dbr_routed_group *group,
                 const struct dbr_peer_id *peer, dbr_time now)
{
    return 16 * !dbr_routes_suspects(group, peer, now) +
           8 * dbr_peer_id_equal(peer, &group->replicas[0]) +
           4 * has_replica(group, peer) + 2 * dbr_peer_id_equal(peer, &group->via) +
           dbr_peer_id_equal(peer, &core->route);
}

/* True: the group has another member now. */
static bool choose(const struct dbr_core *core, struct dbr_routed_group *group,
                   dbr_time now)
{
    const struct dbr_contacts *contacts = core->contacts;
    struct dbr_peer_id via = {0};
    int best = -1;
    group->near = (struct dbr_peer_id){0};
    for (size_t i = 0; i < contacts->n; i++) {
        const struct dbr_contact *contact = &contacts->items[i];
        const struct dbr_peer_id *peer = &contact->peer;
        if (contact->state != DBR_CONTACT_READY) {
            continue;
        }
        int value = worth(core, group, peer, now);
        if (value > best) {
            best = value;
            via = *peer;
        }
        if (contact->given && dbr_peer_id_is_none(&group->near) &&
            has_replica(group, peer) && !dbr_routes_suspects(group, peer, now)) {
            group->near = *peer;
        }
    }
    bool is_new = !dbr_peer_id_equal(&via, &group->via);
    group->via = via;
    group->chosen_at = is_new ? now : group->chosen_at;
    return is_new;
}

void dbr_leaders_choose(struct dbr_core *core, dbr_time now)
{
    if (knows_groups(core)) {
        struct dbr_routes *routes = dbr_routes_of(core->router);
        bool is_new = false;
        for (struct dbr_routed_group *g = routes->groups; g != NULL; g = g->hh.next) {
            is_new = choose(core, g, now) || is_new;
        }
        if (is_new) {
            dbr_sql_hurry_lost(dbr_group_sql(core->group), now);
        }
        routes->look_at = now;
    }
}

/* ---- Connections with leaders ------------------------------------------------------ */

static void note_use(struct dbr_contacts *contacts, const struct dbr_routes *routes)
{
    for (size_t i = 0; i < contacts->n; i++) {
        contacts->items[i].lead.is_named = false;
        contacts->items[i].lead.used_at = 0;
    }
    for (const struct dbr_routed_group *g = routes->groups; g != NULL; g = g->hh.next) {
        struct dbr_contact *leader = dbr_contacts_find(contacts, &g->replicas[0]);
        if (leader != NULL) {
            leader->lead.is_named = true;
            leader->lead.used_at =
                g->used_at > leader->lead.used_at ? g->used_at : leader->lead.used_at;
        }
    }
}

/* Returns the number of the places that stay taken. */
static size_t free_places(struct dbr_contacts *contacts, dbr_time now)
{
    size_t n = 0;
    for (size_t i = 0; i < contacts->n; i++) {
        struct dbr_contact *contact = &contacts->items[i];
        contact->lead.has_place =
            contact->lead.has_place && contact->lead.is_named &&
            contact->state != DBR_CONTACT_IDLE &&
            dbr_time_add(contact->lead.used_at, DBR_LEADERS_IDLE_MS) > now;
        n += contact->lead.has_place;
        if (contact->state == DBR_CONTACT_READY) {
            contact->lead.is_dialed = false;
        }
    }
    return n;
}

/* NULL: all leaders with a place are in use. */
static struct dbr_contact *idle_leader(const struct dbr_contacts *contacts, dbr_time now)
{
    for (size_t i = 0; i < contacts->n; i++) {
        struct dbr_contact *contact = &contacts->items[i];
        if (contact->lead.has_place &&
            dbr_time_add(contact->lead.used_at, DBR_LEADERS_YIELD_MS) <= now) {
            return contact;
        }
    }
    return NULL;
}

/* NULL: it has no address, or the table is full. */
static struct dbr_contact *add_leader(struct dbr_contacts *contacts,
                                      const struct dbr_routed_group *group)
{
    for (size_t i = 0; i < group->n_addrs; i++) {
        struct dbr_peer_id peer;
        if (dbr_multiaddr_peer(&group->addrs[i], &peer) &&
            dbr_peer_id_equal(&peer, &group->replicas[0])) {
            (void)dbr_contacts_add(contacts, &group->addrs[i]);
        }
    }
    return dbr_contacts_find(contacts, &group->replicas[0]);
}

/* The further addresses of a member belong to the same dial. */
static bool has_next_address(const struct dbr_contact *contact)
{
    return contact->lead.is_dialed && contact->next_addr > 0;
}

static bool must_pause(const struct dbr_contact *contact, dbr_time now)
{
    return contact->state == DBR_CONTACT_IDLE && !has_next_address(contact) &&
           contact->lead.dial_at > now;
}

static void plan_next_dial(struct dbr_contact *contact, dbr_time now)
{
    struct dbr_contact_lead *lead = &contact->lead;
    if (has_next_address(contact)) {
        return;
    }
    lead->is_dialed = true;
    bool has_lasted = dbr_time_add(lead->dial_at, DBR_LEADERS_YIELD_MS) <= now;
    uint32_t pause =
        has_lasted || lead->pause_ms == 0 ? DBR_LEADERS_PAUSE_MS : 2 * lead->pause_ms;
    lead->pause_ms = pause < DBR_LEADERS_PAUSE_MAX_MS ? pause : DBR_LEADERS_PAUSE_MAX_MS;
    lead->dial_at = dbr_time_add(now, lead->pause_ms);
}

/* The leader of a group in use, if it has got a place now. Else NULL. */
static struct dbr_contact *give_place(struct dbr_contacts *contacts, size_t *n_places,
                                      const struct dbr_routed_group *group, dbr_time now)
{
    struct dbr_contact *leader = dbr_contacts_find(contacts, &group->replicas[0]);
    if (leader != NULL && (leader->lead.has_place || must_pause(leader, now))) {
        return NULL;
    }
    if (*n_places == DBR_LEADERS_MAX) {
        struct dbr_contact *idle = idle_leader(contacts, now);
        if (idle == NULL) {
            return NULL;
        }
        idle->lead.has_place = false;
        --*n_places;
    }
    leader = add_leader(contacts, group);
    if (leader != NULL) {
        leader->lead.has_place = leader->lead.is_named = true;
        leader->lead.used_at = group->used_at;
        ++*n_places;
    }
    return leader;
}

dbr_time dbr_leaders_deadline(const struct dbr_core *core)
{
    return knows_groups(core) ? dbr_routes_view(core->router)->look_at : DBR_TIME_NEVER;
}

/* When a suspicion ends. A request on a detour asks for a look itself. */
static dbr_time next_look(const struct dbr_contacts *contacts,
                          const struct dbr_routes *routes, size_t n_places, dbr_time now)
{
    dbr_time at = n_places > 0 ? dbr_time_add(now, DBR_LEADERS_YIELD_MS) : DBR_TIME_NEVER;
    for (size_t i = 0; i < contacts->n; i++) {
        dbr_time until = contacts->items[i].suspect_until;
        at = until > now ? dbr_time_min(at, until) : at;
    }
    for (const struct dbr_routed_group *g = routes->groups; g != NULL; g = g->hh.next) {
        for (size_t i = 0; i < DBR_ROUTES_SUSPECTS; i++) {
            dbr_time until = g->suspects[i].until;
            at = until > now ? dbr_time_min(at, until) : at;
        }
    }
    return at;
}

size_t dbr_leaders_look(struct dbr_peer_id out[DBR_LEADERS_MAX], struct dbr_core *core,
                        dbr_time now)
{
    struct dbr_contacts *contacts = core->contacts;
    struct dbr_routes *routes = dbr_routes_of(core->router);
    bool may_grow = core->config.pool > 1 && dbr_time_add(core->started, YOUNG_MS) <= now;
    size_t n = 0;
    note_use(contacts, routes);
    size_t n_places = free_places(contacts, now);
    for (const struct dbr_routed_group *g = routes->groups; g != NULL && may_grow;
         g = g->hh.next) {
        bool is_wanted = !dbr_peer_id_is_none(&g->replicas[0]) &&
                         dbr_time_add(g->used_at, USE_MS) > now;
        struct dbr_contact *leader =
            is_wanted ? give_place(contacts, &n_places, g, now) : NULL;
        if (leader != NULL && leader->state == DBR_CONTACT_IDLE) {
            plan_next_dial(leader, now);
            out[n++] = leader->peer;
        }
    }
    routes->look_at = next_look(contacts, routes, n_places, now);
    return n;
}
