/* debros_seal_list(): reads the table debros_seals page by page, and verifies each
 * keyring. */
#include <stdio.h>

#include "base/detail.h"
#include "runtime/seal/internal.h"

/* Any writer can insert a row, so nothing in it is trusted. A page is smaller than the
 * largest result, and the largest keyring has less than 700,000 bytes. */
#define PAGE_ROWS 16u
#define SELECT                                                                           \
    "SELECT creator, name, iif(length(CAST(keyring AS BLOB)) < 700000, keyring, NULL) "  \
    "FROM debros_seals WHERE (creator, name) > (?1, ?2) AND typeof(creator) = 'text' "   \
    "AND typeof(name) = 'text' AND length(CAST(creator || name AS BLOB)) < 127 "         \
    "ORDER BY creator, name LIMIT 16"
#define NAME_SIZE 128

#define SEALS_MAX   16384u
#define READERS_MAX 262144u /* of all seals together */

struct dbr_seal_listing {
    debros_statement statement;
    debros_value last[2]; /* creator and name */
    size_t n_rows;
    size_t n_readers;
    size_t room; /* in `seals` of the call */
};

bool dbr_seal_list_begin(struct dbr_call *call)
{
    struct dbr_seal_listing *list =
        dbr_arena_calloc(&call->request.arena, 1, sizeof(*list));
    if (list == NULL) {
        return false;
    }
    list->last[0] = (debros_value){.type = DEBROS_TEXT, .as.bytes = dbr_bytes_str("")};
    list->last[1] = list->last[0];
    list->statement = (debros_statement){SELECT, list->last, 2};
    call->request.type = DBR_REQUEST_QUERY;
    call->request.level = DEBROS_LINEARIZABLE;
    call->request.statements = &list->statement;
    call->request.n_statements = 1;
    call->sealed->listing = list;
    return true;
}

/* False: out of memory. */
static bool append(struct dbr_call *call, const debros_seal_info *info)
{
    struct dbr_sealed_call *sealed = call->sealed;
    struct dbr_seal_listing *list = sealed->listing;
    if (info == NULL) {
        return false;
    }
    if (sealed->n_seals == list->room) {
        list->room = 2 * list->room + PAGE_ROWS;
        const debros_seal_info **more =
            dbr_arena_calloc(&call->request.arena, list->room, sizeof(*more));
        if (more == NULL) {
            return false;
        }
        for (size_t i = 0; i < sealed->n_seals; i++) {
            more[i] = sealed->seals[i];
        }
        sealed->seals = more;
    }
    sealed->seals[sealed->n_seals++] = info;
    list->n_readers += info->n_readers;
    return true;
}

/* `last` has the creator and the name of the row. False: out of memory. */
static bool take_row(debros_node *node, struct dbr_call *call, const debros_value *record)
{
    const debros_value *last = call->sealed->listing->last;
    struct dbr_arena *arena = &call->request.arena;
    char text[NAME_SIZE];
    struct dbr_seal_name name;
    struct dbr_keyring ring;
    (void)snprintf(text, sizeof(text), "%s/%s", (const char *)last[0].as.bytes.data,
                   (const char *)last[1].as.bytes.data);
    if (!dbr_seal_name_parse(&name, text)) {
        return true; /* no call can name this row */
    }
    int err = record->type != DEBROS_BLOB
                  ? DEBROS_EAUTH
                  : dbr_keyring_decode(&ring, record->as.bytes, &name, &node->identity);
    if (err == 0) {
        bool is_added = append(call, dbr_seal_table_info(arena, &ring));
        dbr_keyring_finish(&ring);
        return is_added;
    }
    debros_seal_info forged = {.name = dbr_arena_strdup(arena, text)};
    return err != DEBROS_ENOMEM && forged.name != NULL &&
           append(call, dbr_arena_memdup(arena, &forged, sizeof(forged)));
}

static int take_rows(debros_node *node, struct dbr_call *call, const debros_result *rows)
{
    struct dbr_seal_listing *list = call->sealed->listing;
    for (size_t i = 0; i < rows->n_rows; i++, list->n_rows++) {
        const debros_value *row = &rows->cells[3 * i];
        for (size_t k = 0; k < 2; k++) {
            if (row[k].type != DEBROS_TEXT || row[k].as.bytes.len >= NAME_SIZE) {
                return DEBROS_EPROTO;
            }
            size_t len = row[k].as.bytes.len;
            uint8_t *copy = dbr_arena_calloc(&call->request.arena, len + 1, 1);
            if (copy == NULL) {
                return DEBROS_ENOMEM;
            }
            if (len > 0) {
                memcpy(copy, row[k].as.bytes.data, len);
            }
            list->last[k].as.bytes = dbr_bytes(copy, len);
        }
        if (!take_row(node, call, &row[2])) {
            return DEBROS_ENOMEM;
        }
    }
    return 0;
}

int dbr_seal_list_answered(debros_node *node, struct dbr_call *call,
                           debros_detail *detail)
{
    struct dbr_request *request = &call->request;
    const struct dbr_seal_listing *list = call->sealed->listing;
    if (dbr_seal_table_is_missing(call)) {
        request->detail = NULL;
        request->reason = 0;
        return 0;
    }
    if (call->status != 0) {
        return call->status;
    }
    const struct dbr_sql_reply *reply = request->sql;
    if (reply == NULL || reply->n_results != 1 || reply->results[0].n_columns != 3) {
        return dbr_detail_set(detail, DEBROS_EPROTO, "the member's answer is malformed");
    }
    bool is_last = reply->results[0].n_rows < PAGE_ROWS;
    int err = take_rows(node, call, &reply->results[0]);
    dbr_sql_reply_destroy(request->sql);
    request->sql = NULL;
    if (err == 0 && (list->n_rows > SEALS_MAX || list->n_readers > READERS_MAX)) {
        return dbr_detail_set(detail, DEBROS_ELIMIT,
                              "a list has at most 16,384 seals with 262,144 readers: "
                              "use SELECT creator, name FROM debros_seals");
    }
    return err != 0 || is_last ? err : DEBROS_EAGAIN;
}
