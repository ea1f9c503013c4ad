#include "frame/contacts.h"

#include <stdio.h>
#include <string.h>

#include "base/alloc.h"
#include "base/clock.h"
#include "base/hash.h"
#include "base/rng.h"
#include "cluster/members/members.h"
#include "cluster/message.h"
#include "frame/services.h"
#include "multi/multiaddr.h"
#include "multi/peer_id.h"

#define PAUSE_MIN_MS 250

void dbr_contacts_finish(struct dbr_contacts *contacts)
{
    dbr_free(contacts->items);
    *contacts = (struct dbr_contacts){0};
}

/* ---- Who is known ---------------------------------------------------------------- */

struct dbr_contact *dbr_contacts_find(const struct dbr_contacts *contacts,
                                      const struct dbr_peer_id *peer)
{
    for (size_t i = 0; i < contacts->n; i++) {
        if (dbr_peer_id_equal(&contacts->items[i].peer, peer)) {
            return &contacts->items[i];
        }
    }
    return NULL;
}

struct dbr_contact *dbr_contacts_of_stream(const struct dbr_contacts *contacts,
                                           uint64_t stream)
{
    for (size_t i = 0; stream != 0 && i < contacts->n; i++) {
        if (contacts->items[i].stream == stream) {
            return &contacts->items[i];
        }
    }
    return NULL;
}

static struct dbr_contact *create(struct dbr_contacts *contacts,
                                  const struct dbr_peer_id *peer)
{
    if (contacts->n == DBR_CONTACTS_MAX) {
        return NULL;
    }
    struct dbr_contact *items =
        dbr_realloc(contacts->items, (contacts->n + 1) * sizeof(*items));
    if (items == NULL) {
        return NULL;
    }
    contacts->items = items;
    struct dbr_contact *contact = &items[contacts->n++];
    *contact = (struct dbr_contact){.peer = *peer};
    return contact;
}

static void add_addr(struct dbr_contact *contact, const struct dbr_multiaddr *addr)
{
    for (size_t i = 0; i < contact->n_addrs; i++) {
        if (dbr_multiaddr_equal(&contact->addrs[i], addr)) {
            return;
        }
    }
    if (contact->n_addrs < DBR_MEMBER_ADDRS) {
        contact->addrs[contact->n_addrs++] = *addr;
        return;
    }
    /* The first address may come from the configuration. Of the others, the newest are
     * most likely correct. */
    memmove(&contact->addrs[1], &contact->addrs[2],
            (DBR_MEMBER_ADDRS - 2) * sizeof(contact->addrs[0]));
    contact->addrs[DBR_MEMBER_ADDRS - 1] = *addr;
}

struct dbr_contact *dbr_contacts_add(struct dbr_contacts *contacts,
                                     const struct dbr_multiaddr *addr)
{
    struct dbr_peer_id peer;
    if (!dbr_multiaddr_peer(addr, &peer)) {
        return NULL;
    }
    struct dbr_contact *contact = dbr_contacts_find(contacts, &peer);
    if (contact == NULL) {
        contact = create(contacts, &peer);
    }
    if (contact != NULL) {
        add_addr(contact, addr);
    }
    return contact;
}

static size_t n_places(const struct dbr_contact *contact)
{
    return contact->n_addrs + contact->n_hints;
}

static const struct dbr_multiaddr *place(const struct dbr_contact *contact, size_t i)
{
    return i < contact->n_addrs ? &contact->addrs[i]
                                : &contact->hints[i - contact->n_addrs];
}

void dbr_contacts_hint(struct dbr_contacts *contacts, const struct dbr_peer_id *peer,
                       const struct dbr_multiaddr *addr, dbr_time now)
{
    struct dbr_contact *contact = dbr_contacts_find(contacts, peer);
    struct dbr_multiaddr full = *addr;
    if (contact == NULL || dbr_multiaddr_set_peer(&full, peer) != 0) {
        return;
    }
    for (size_t i = 0; i < n_places(contact); i++) {
        if (dbr_multiaddr_equal(place(contact, i), &full)) {
            return;
        }
    }
    contact->n_hints += contact->n_hints < DBR_CONTACT_HINTS ? 1 : 0;
    memmove(&contact->hints[1], &contact->hints[0],
            (contact->n_hints - 1) * sizeof(contact->hints[0]));
    contact->hints[0] = full;
    if (contact->state == DBR_CONTACT_IDLE) {
        contact->until =
            dbr_time_min(contact->until, dbr_time_add(now, DBR_CONTACT_HINT_MS));
    }
}

static bool is_listed(const struct dbr_contact *contact,
                      const struct dbr_listed_member *listed, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        if (dbr_peer_id_equal(&contact->peer, &listed[i].peer)) {
            return true;
        }
    }
    return false;
}

static void forget(struct dbr_contacts *contacts, const struct dbr_listed_member *listed,
                   size_t n)
{
    size_t kept = 0;
    for (size_t i = 0; i < contacts->n; i++) {
        const struct dbr_contact *contact = &contacts->items[i];
        if (contact->given || contact->lead.is_named ||
            contact->state != DBR_CONTACT_IDLE || is_listed(contact, listed, n)) {
            contacts->items[kept++] = *contact;
        }
    }
    contacts->n = kept;
}

/* A member that has not announced its services yet may have databases. */
static bool lacks_database(const struct dbr_listed_member *listed)
{
    const char *name = dbr_service_name(DBR_SERVICE_DATABASE);
    for (size_t i = 0; i < listed->n_services; i++) {
        if (strcmp(listed->services[i], name) == 0) {
            return false;
        }
    }
    return listed->n_services > 0;
}

void dbr_contacts_learn(struct dbr_contacts *contacts,
                        const struct dbr_listed_member *listed, size_t n)
{
    if (n == 0) {
        return; /* it has not read its table yet */
    }
    forget(contacts, listed, n);
    for (size_t i = 0; i < n; i++) {
        for (size_t k = 0; k < listed[i].n_addrs; k++) {
            struct dbr_peer_id peer;
            if (dbr_multiaddr_peer(&listed[i].addrs[k], &peer) &&
                dbr_peer_id_equal(&peer, &listed[i].peer)) {
                dbr_contacts_add(contacts, &listed[i].addrs[k]);
            }
        }
        struct dbr_contact *contact = dbr_contacts_find(contacts, &listed[i].peer);
        if (contact != NULL) {
            contact->votes = listed[i].votes;
            contact->no_database = lacks_database(&listed[i]);
        }
    }
}

/* ---- Choices --------------------------------------------------------------------- */

size_t dbr_contacts_count(const struct dbr_contacts *contacts,
                          enum dbr_contact_state state)
{
    size_t n = 0;
    for (size_t i = 0; i < contacts->n; i++) {
        n += contacts->items[i].state == state;
    }
    return n;
}

size_t dbr_contacts_active(const struct dbr_contacts *contacts)
{
    return contacts->n - dbr_contacts_count(contacts, DBR_CONTACT_IDLE);
}

/* Voters of all versions pass requests on. */
static bool serves(const struct dbr_contact *contact)
{
    return contact->state == DBR_CONTACT_READY && (!contact->redirects || contact->votes);
}

int dbr_contact_rank(const struct dbr_contact *contact)
{
    return 2 * !contact->no_database + serves(contact);
}

static size_t count_dials_until(const struct dbr_contacts *contacts, dbr_time until)
{
    size_t n = 0;
    for (size_t i = 0; i < contacts->n; i++) {
        const struct dbr_contact *contact = &contacts->items[i];
        n += contact->state == DBR_CONTACT_DIALING && contact->dialed_at <= until;
    }
    return n;
}

dbr_time dbr_contacts_room_at(const struct dbr_contacts *contacts, size_t pool)
{
    size_t active = dbr_contacts_active(contacts);
    dbr_time at = DBR_TIME_NEVER;
    if (active < pool) {
        return 0;
    }
    for (size_t i = 0; i < contacts->n; i++) {
        const struct dbr_contact *contact = &contacts->items[i];
        if (serves(contact)) {
            return DBR_TIME_NEVER;
        }
        if (contact->state == DBR_CONTACT_DIALING &&
            active - count_dials_until(contacts, contact->dialed_at) < pool) {
            at = dbr_time_min(at, dbr_time_add(contact->dialed_at, DBR_CONTACT_SLOW_MS));
        }
    }
    return at;
}

static int worth(const struct dbr_contact *contact, const struct dbr_peer_id *leader)
{
    return 4 * !contact->no_database + 2 * dbr_peer_id_equal(&contact->peer, leader) +
           contact->votes;
}

struct dbr_contact *dbr_contacts_next(const struct dbr_contacts *contacts,
                                      const struct dbr_peer_id *leader, dbr_time now)
{
    struct dbr_contact *best = NULL;
    for (size_t i = 0; i < contacts->n; i++) {
        struct dbr_contact *contact = &contacts->items[i];
        bool may_be = contact->state == DBR_CONTACT_IDLE && n_places(contact) > 0 &&
                      contact->until <= now;
        if (may_be && (best == NULL || worth(contact, leader) > worth(best, leader))) {
            best = contact;
        }
    }
    return best;
}

dbr_time dbr_contacts_deadline(const struct dbr_contacts *contacts)
{
    dbr_time at = DBR_TIME_NEVER;
    for (size_t i = 0; i < contacts->n; i++) {
        const struct dbr_contact *contact = &contacts->items[i];
        if (contact->state == DBR_CONTACT_IDLE && n_places(contact) > 0) {
            at = dbr_time_min(at, contact->until);
        }
    }
    return at;
}

struct dbr_contact *dbr_contacts_best(const struct dbr_contacts *contacts,
                                      const struct dbr_peer_id *leader,
                                      const struct dbr_peer_id *current, dbr_time now)
{
    struct dbr_contact *best = NULL;
    int best_worth = -1;
    for (size_t i = 0; i < contacts->n; i++) {
        struct dbr_contact *contact = &contacts->items[i];
        if (contact->state != DBR_CONTACT_READY) {
            continue;
        }
        int value = 16 * dbr_contact_rank(contact) + 8 * (contact->suspect_until <= now) +
                    4 * dbr_peer_id_equal(&contact->peer, leader) +
                    2 * dbr_peer_id_equal(&contact->peer, current) + contact->votes;
        if (value > best_worth) {
            best = contact;
            best_worth = value;
        }
    }
    return best;
}

struct dbr_contact *dbr_contacts_near(const struct dbr_contacts *contacts)
{
    /* They were added first, and keep their order. */
    for (size_t i = 0; i < contacts->n && contacts->items[i].given; i++) {
        struct dbr_contact *contact = &contacts->items[i];
        if (contact->state == DBR_CONTACT_READY && !contact->no_database) {
            return contact;
        }
    }
    return NULL;
}

struct dbr_contact *dbr_contacts_lost_near(const struct dbr_contacts *contacts)
{
    struct dbr_contact *first = NULL;
    for (size_t i = 0; i < contacts->n && contacts->items[i].given; i++) {
        struct dbr_contact *contact = &contacts->items[i];
        if (contact->no_database) {
            continue;
        }
        if (contact->state != DBR_CONTACT_IDLE) {
            return NULL;
        }
        first = first == NULL || contact->until < first->until ? contact : first;
    }
    return first;
}

/* ---- Failures -------------------------------------------------------------------- */

const struct dbr_multiaddr *dbr_contact_addr(const struct dbr_contact *contact)
{
    return place(contact, contact->next_addr);
}

size_t dbr_contact_addrs(struct dbr_multiaddr out[DBR_MEMBER_ADDRS],
                         const struct dbr_contact *contact)
{
    size_t n = 1;
    out[0] = *dbr_contact_addr(contact);
    for (; n < n_places(contact) && n < DBR_MEMBER_ADDRS; n++) {
        out[n] = *place(contact, (contact->next_addr + n) % n_places(contact));
    }
    return n;
}

bool dbr_contact_should_leave(const struct dbr_contact *contact, dbr_time now)
{
    return contact->state == DBR_CONTACT_DIALING && contact->n_hints > 0 &&
           contact->next_addr < contact->n_addrs &&
           dbr_time_add(contact->dialed_at, DBR_CONTACT_HINT_MS) <= now;
}

static bool is_for_good(int status)
{
    return status == DEBROS_EAUTH || status == DEBROS_EACCES || status == DEBROS_EPROTO ||
           status == DEBROS_EINVAL;
}

void dbr_contact_failed(struct dbr_contact *contact, int status, const char *why,
                        uint32_t max_ms, struct dbr_rng *rng, dbr_time now)
{
    size_t len = contact->next_addr > 0 ? strlen(contact->why) : 0;
    /* That a member knows this key and refuses it is more important than a closed
     * port. */
    bool is_refused =
        contact->status == DEBROS_EACCES && status == DEBROS_EUNREACHABLE;
    if (!is_refused) {
        snprintf(contact->why + len, sizeof(contact->why) - len, "%s%s",
                 len > 0 ? "; " : "", why);
        contact->status = status;
    }
    contact->state = DBR_CONTACT_IDLE;
    contact->stream = 0;
    contact->until = now;
    if (++contact->next_addr < n_places(contact)) {
        return;
    }
    contact->next_addr = 0;
    uint64_t delay =
        contact->delay_ms == 0 ? PAUSE_MIN_MS : (uint64_t)contact->delay_ms * 2;
    delay = delay < max_ms && contact->status != DEBROS_EACCES ? delay : max_ms;
    contact->delay_ms = (uint32_t)delay;
    contact->until = dbr_time_add(now, delay - dbr_rng_below(rng, delay / 2 + 1));
}

void dbr_contact_ready(struct dbr_contact *contact)
{
    contact->state = DBR_CONTACT_READY;
    contact->redirects = false;
    contact->status = 0;
    contact->reason = 0;
    contact->delay_ms = 0;
    contact->next_addr = 0;
    contact->why[0] = '\0';
}

void dbr_contacts_forget_refusals(struct dbr_contacts *contacts, dbr_time now)
{
    for (size_t i = 0; i < contacts->n; i++) {
        struct dbr_contact *contact = &contacts->items[i];
        if (contact->status == DEBROS_EACCES) {
            contact->status = 0;
            contact->reason = 0;
            contact->why[0] = '\0';
            contact->until = contact->state == DBR_CONTACT_IDLE ? now : contact->until;
        }
    }
}

int dbr_contacts_hopeless(const struct dbr_contacts *contacts)
{
    bool is_refused = false;
    bool is_lost = contacts->n > 0;
    for (size_t i = 0; i < contacts->n; i++) {
        const struct dbr_contact *contact = &contacts->items[i];
        if (contact->state != DBR_CONTACT_IDLE || contact->next_addr != 0 ||
            contact->status == 0) {
            return 0; /* it serves this client, or may do so */
        }
        is_refused = is_refused || contact->status == DEBROS_EACCES;
        is_lost = is_lost && is_for_good(contact->status);
    }
    return is_refused ? DEBROS_EACCES : is_lost ? contacts->items[0].status : 0;
}

const struct dbr_contact *dbr_contacts_refusal(const struct dbr_contacts *contacts)
{
    for (size_t i = 0; i < contacts->n; i++) {
        const struct dbr_contact *contact = &contacts->items[i];
        if (contact->reason == DEBROS_REASON_UNKNOWN_KEY) {
            return contact;
        }
    }
    return NULL;
}

int dbr_contacts_reason(const struct dbr_contacts *contacts)
{
    if (dbr_contacts_refusal(contacts) != NULL) {
        return DEBROS_REASON_UNKNOWN_KEY;
    }
    int reason = contacts->n > 0 ? contacts->items[0].reason : 0;
    for (size_t i = 1; i < contacts->n; i++) {
        reason = contacts->items[i].reason == reason ? reason : 0;
    }
    return reason;
}

void dbr_contacts_explain(const struct dbr_contacts *contacts, char *out, size_t size)
{
    size_t len = 0;
    const struct dbr_contact *refusal = dbr_contacts_refusal(contacts);
    out[0] = '\0';
    if (refusal != NULL) {
        snprintf(out, size, "%s", refusal->why);
        return;
    }
    for (size_t i = 0; i < contacts->n && len < size; i++) {
        const struct dbr_contact *contact = &contacts->items[i];
        char text[DBR_MULTIADDR_TEXT_SIZE];
        const char *separator = len > 0 ? "; " : "";
        int n = 0;
        if (contact->why[0] != '\0') {
            n = snprintf(out + len, size - len, "%s%s", separator, contact->why);
        } else if (contact->state != DBR_CONTACT_READY && contact->n_addrs > 0) {
            n = snprintf(out + len, size - len, "%s%s: %s", separator,
                         dbr_multiaddr_text(&contact->addrs[0], text),
                         contact->state == DBR_CONTACT_IDLE ? "not tried"
                                                            : "no answer yet");
        }
        len += n > 0 ? (size_t)n : 0;
    }
}
