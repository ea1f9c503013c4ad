#include "sql/route/pins.h"

#include "base/alloc.h"
#include "command/command.h"

struct dbr_pin {
    UT_hash_handle hh;
    int64_t cursor;
    struct dbr_peer_id peer;
    dbr_time used_at;
    struct dbr_pin_request opened_by; /* zeroed once the caller has asked for more */
    struct dbr_pin_request passed_on_as;
};

static void drop(struct dbr_pins *pins, struct dbr_pin *pin)
{
    HASH_DELETE(hh, pins->table, pin);
    dbr_free(pin);
}

void dbr_pins_finish(struct dbr_pins *pins)
{
    struct dbr_pin *pin = pins->table;
    HASH_CLEAR(hh, pins->table);
    while (pin != NULL) {
        struct dbr_pin *next = pin->hh.next;
        dbr_free(pin);
        pin = next;
    }
}

static struct dbr_pin *find(const struct dbr_pins *pins, int64_t cursor)
{
    struct dbr_pin *pin = NULL;
    HASH_FIND(hh, pins->table, &cursor, sizeof(cursor), pin);
    return pin;
}

/* 0: `p` is no later step of a streamed result. Nobody has checked its parameters. */
static int64_t asked_cursor(const struct dbr_pending *p)
{
    const debros_statement *statement = p->transaction.statements;
    enum dbr_command_type type = dbr_command_type(statement->sql);
    bool is_step = type >= DBR_CMD_ROWS_NEXT && type <= DBR_CMD_ROWS_END;
    return is_step && statement->n_params > 0 && statement->params->type == DEBROS_INTEGER
               ? statement->params->as.integer
               : 0;
}

/* 0: no more parts follow. */
static int64_t open_cursor(const struct dbr_sql_reply *reply)
{
    const debros_result *head = reply->results;
    return reply->n_results > 0 && head->n_rows > 0 && head->n_columns > 0 &&
                   head->cells->type == DEBROS_INTEGER
               ? head->cells->as.integer
               : 0;
}

/* Without memory, the result follows the route. */
static void add(struct dbr_pins *pins, const struct dbr_pending *p, int64_t cursor,
                const struct dbr_peer_id *peer, dbr_time now)
{
    struct dbr_pin *oldest = pins->table;
    if (oldest != NULL && (HASH_COUNT(pins->table) >= DBR_PINS_MAX ||
                           dbr_time_add(oldest->used_at, DBR_ROWS_KEEP_MS) < now)) {
        drop(pins, oldest);
    }
    struct dbr_pin *pin = dbr_calloc(1, sizeof(*pin));
    if (pin == NULL) {
        return;
    }
    *pin = (struct dbr_pin){.cursor = cursor, .peer = *peer, .used_at = now};
    if (asked_cursor(p) == 0) {
        pin->opened_by = (struct dbr_pin_request){p->origin.stream, p->origin.remote_id};
        pin->passed_on_as = (struct dbr_pin_request){p->route.upstream, p->id};
    }
    HASH_ADD(hh, pins->table, cursor, sizeof(pin->cursor), pin);
    if (!dbr_hash_added(pin)) {
        dbr_free(pin);
    }
}

void dbr_pins_note(struct dbr_pins *pins, const struct dbr_pending *p,
                   const struct dbr_sql_reply *reply, dbr_time now)
{
    if (!p->is_query || reply->status != 0 ||
        !dbr_command_is_rows(dbr_command_type(p->transaction.statements->sql))) {
        return;
    }
    int64_t cursor = open_cursor(reply);
    struct dbr_pin *old = find(pins, cursor != 0 ? cursor : asked_cursor(p));
    if (old != NULL) {
        drop(pins, old);
    }
    if (cursor != 0) {
        add(pins, p, cursor, &reply->by, now);
    }
}

bool dbr_pins_call_off(struct dbr_pins *pins, struct dbr_pin_request *request)
{
    for (struct dbr_pin *pin = pins->table; pin != NULL; pin = pin->hh.next) {
        if (pin->opened_by.stream == request->stream &&
            pin->opened_by.id == request->id) {
            *request = pin->passed_on_as;
            drop(pins, pin);
            return true;
        }
    }
    return false;
}

const struct dbr_peer_id *dbr_pins_find(const struct dbr_pins *pins,
                                        const struct dbr_pending *p)
{
    const struct dbr_pin *pin =
        pins->table != NULL && p->is_query ? find(pins, asked_cursor(p)) : NULL;
    return pin != NULL ? &pin->peer : NULL;
}
