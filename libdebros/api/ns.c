#include "api/ns.h"

#include <stdlib.h>

#include "api/internal.h"
#include "api/request.h"
#include "base/check.h"
#include "base/reader.h"
#include "cluster/invite.h"
#include "cluster/tenancy.h"

/* ---- Results ----------------------------------------------------------------------- */

static const char *field(struct dbr_arena *arena, struct dbr_reader *reader,
                         uint8_t separator)
{
    debros_bytes text = dbr_reader_until(reader, separator);
    return dbr_arena_strndup(arena, (const char *)text.data, text.len);
}

/* False: out of memory. */
static bool read_grant(debros_grant *out, struct dbr_arena *arena, struct dbr_reader *key,
                       debros_bytes text)
{
    struct dbr_reader value;
    uint32_t rights;
    dbr_reader_init(&value, text);
    out->ns = field(arena, key, ':');
    out->peer = field(arena, key, ':');
    (void)dbr_roles_parse(&rights, dbr_reader_until(&value, ' '));
    out->roles = dbr_roles_text(rights);
    const char *since = field(arena, &value, ' ');
    out->since = since != NULL ? strtoll(since, NULL, 10) : 0;
    out->by = field(arena, &value, ' ');
    out->note = field(arena, &value, '\0');
    return out->ns != NULL && out->peer != NULL && since != NULL && out->by != NULL &&
           out->note != NULL;
}

static void read_number(debros_ns_info *info, debros_bytes name, int64_t value)
{
    const struct {
        const char *name;
        void *field;
    } numbers[] = {{"size", &info->size},        {"tables", &info->tables},
                   {"keys", &info->keys},        {"max_size", &info->max_size},
                   {"backup", &info->backup_ms}, {"last_backup", &info->last_backup},
                   {"dropped", &info->dropped}};
    for (size_t i = 0; i < DBR_COUNT(numbers); i++) {
        if (dbr_bytes_equal(name, dbr_bytes_str(numbers[i].name))) {
            memcpy(numbers[i].field, &value, sizeof(value));
        }
    }
    if (dbr_bytes_equal(name, dbr_bytes_str("read_only"))) {
        info->read_only = value != 0;
    }
}

int dbr_ns_info_decode(const debros_ns_info **out, struct dbr_arena *arena,
                       const struct dbr_sql_reply *reply)
{
    if (!dbr_tenancy_has_rows(reply)) {
        return DEBROS_EPROTO;
    }
    const debros_result *rows = reply->results;
    debros_ns_info *info = dbr_arena_calloc(arena, 1, sizeof(*info));
    debros_grant *grants = dbr_arena_calloc(arena, rows->n_rows + 1, sizeof(*grants));
    if (info == NULL || grants == NULL) {
        return DEBROS_ENOMEM;
    }
    for (size_t i = 0; i < rows->n_rows; i++) {
        const debros_value *row = &rows->cells[2 * i];
        struct dbr_reader key;
        if (row[0].type != DEBROS_TEXT) {
            return DEBROS_EPROTO;
        }
        dbr_reader_init(&key, row[0].as.bytes);
        bool is_grant =
            dbr_bytes_equal(dbr_reader_until(&key, ':'), dbr_bytes_str("may"));
        if (is_grant && row[1].type == DEBROS_TEXT) {
            if (!read_grant(&grants[info->n_grants++], arena, &key, row[1].as.bytes)) {
                return DEBROS_ENOMEM;
            }
        } else if (row[1].type == DEBROS_INTEGER) {
            (void)dbr_reader_until(&key, ':'); /* the namespace */
            read_number(info, dbr_reader_until(&key, ':'), row[1].as.integer);
        }
    }
    info->grants = grants;
    *out = info;
    return 0;
}

/* ---- Calls ------------------------------------------------------------------------- */

static const char *or_empty(const char *text)
{
    return text != NULL ? text : "";
}

static int submit(debros_node *node, debros_ns *req, debros_ns_cb cb,
                  enum dbr_request_type type, const char *subject, uint64_t number)
{
    uint32_t rights = 0;
    dbr_assert(node != NULL);
    if (type != DBR_REQUEST_WHOAMI && or_empty(req->ns)[0] == '\0') {
        return dbr_call_refuse(&req->base, DEBROS_EINVAL,
                               "the name of the namespace is missing");
    }
    if (strlen(or_empty(req->ns)) > DBR_SQL_MAX_NAME ||
        strlen(or_empty(subject)) + strlen(or_empty(req->note)) > DBR_INVITE_MAX_TEXT) {
        return dbr_call_refuse(
            &req->base, DEBROS_EINVAL,
            "an argument is too long: a name has at most 63 bytes, a note 200");
    }
    if ((type == DBR_REQUEST_NS_GRANT || type == DBR_REQUEST_NS_CODE) &&
        !dbr_roles_parse(&rights, dbr_bytes_str(or_empty(req->roles)))) {
        return dbr_call_refuse(&req->base, DEBROS_EINVAL,
                               "unknown role: use reader, publisher, writer or admin, or "
                               "several with commas between them");
    }
    struct dbr_call *call = dbr_call_begin(DBR_CALL_NS, &req->base, type, cb != NULL);
    if (call == NULL) {
        return DEBROS_ENOMEM;
    }
    call->callback.ns = cb;
    call->request.target = or_empty(req->ns);
    call->request.subject = or_empty(subject);
    call->request.note = or_empty(req->note);
    call->request.rights = rights;
    call->request.number = number;
    call->request.ttl_s = req->ttl_s;
    return dbr_call_submit(node, call);
}

int debros_ns_grant(debros_node *node, debros_ns *req, debros_ns_cb cb)
{
    return submit(node, req, cb, DBR_REQUEST_NS_GRANT, req->peer, 0);
}

int debros_ns_revoke(debros_node *node, debros_ns *req, debros_ns_cb cb)
{
    return submit(node, req, cb, DBR_REQUEST_NS_REVOKE, req->peer, 0);
}

int debros_ns_code(debros_node *node, debros_ns *req, debros_ns_cb cb)
{
    return submit(node, req, cb, DBR_REQUEST_NS_CODE, NULL, req->uses);
}

int debros_ns_show(debros_node *node, debros_ns *req, debros_ns_cb cb)
{
    return submit(node, req, cb, DBR_REQUEST_NS_SHOW, NULL, 0);
}

int debros_ns_set(debros_node *node, debros_ns *req, debros_ns_cb cb)
{
    return submit(node, req, cb, DBR_REQUEST_NS_SET, req->setting, req->value);
}

int debros_ns_drop(debros_node *node, debros_ns *req, debros_ns_cb cb)
{
    return submit(node, req, cb, DBR_REQUEST_NS_DROP, NULL,
                  req->now ? DBR_DROP_ERASE : DBR_DROP_KEEP);
}

int debros_ns_undrop(debros_node *node, debros_ns *req, debros_ns_cb cb)
{
    return submit(node, req, cb, DBR_REQUEST_NS_UNDROP, NULL, 0);
}

int debros_whoami(debros_node *node, debros_ns *req, debros_ns_cb cb)
{
    return submit(node, req, cb, DBR_REQUEST_WHOAMI, NULL, 0);
}
