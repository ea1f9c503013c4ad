/* The calls of streams: each makes its commands (command/streams.h), checks them as a
 * member would, and submits them. */
#include "command/streams.h"

#include <stdio.h>

#include "base/check.h"
#include "base/detail.h"
#include "base/text.h"
#include "cluster/commands.h"
#include "command/check.h"
#include "runtime/handle.h"
#include "sessions/streams/message.h"
#include "sessions/streams/reader.h"
#include "sql/read/watch.h"

#define POST_PARAMS 4U

/* The commands of a call. The first error stays. */
struct commands {
    debros_req *req;
    struct dbr_call *call;
    debros_statement *statements;
    size_t n;
    int err;
    const char *why;
};

static const debros_value unset = {.type = DEBROS_NULL};

static void refuse(struct commands *c, int err, const char *why)
{
    if (c->err == 0 && why != NULL) {
        c->err = err;
        c->why = why;
    }
}

static debros_value text_of(struct commands *c, const char *text)
{
    debros_value value = dbr_sql_text(text != NULL ? text : "");
    if (!dbr_text_is_plain(value.as.bytes.data, value.as.bytes.len)) {
        refuse(c, DEBROS_EINVAL,
               "a name, topic, id or receipt must be UTF-8 without a NUL");
    }
    return value;
}

static void check(struct commands *c, const debros_statement *command)
{
    int err = 0;
    const char *why = dbr_command_check(command, &err);
    refuse(c, err, why);
}

/* Makes room for a command for each of `n` items, and at least for one. */
static struct commands begin(enum dbr_call_kind kind, debros_req *req, const char *ns,
                             const void *items, size_t n)
{
    struct commands c = {.req = req};
    ns = ns != NULL ? ns : DBR_API_NAMESPACE;
    if (!dbr_namespace_is_valid(ns)) {
        refuse(&c, DEBROS_EINVAL, "a namespace's name has 1 to 63 of a-z, 0-9, _ and -");
    } else if (n > DEBROS_STREAM_BATCH_MAX) {
        refuse(
            &c, DEBROS_ELIMIT,
            "a call has at most 1,000 messages, receipts or tables: use several calls");
    } else if (n > 0 && items == NULL) {
        refuse(&c, DEBROS_EINVAL, "a list has a length, but its pointer is NULL");
    } else {
        c.call = dbr_call_create(kind, req);
    }
    if (c.call != NULL) {
        c.call->request.ns = ns;
        c.statements =
            dbr_arena_calloc(&c.call->request.arena, n + 1, sizeof(*c.statements));
    }
    refuse(&c, DEBROS_ENOMEM, c.statements == NULL ? "out of memory" : NULL);
    return c;
}

static void add(struct commands *c, enum dbr_command_type type,
                const debros_value *params, size_t n_params)
{
    debros_statement command = {DBR_COMMAND(type), params, n_params};
    check(c, &command);
    if (c->err == 0) {
        command.params =
            dbr_arena_memdup(&c->call->request.arena, params, n_params * sizeof(*params));
        c->statements[c->n++] = command;
        refuse(c, DEBROS_ENOMEM, command.params == NULL ? "out of memory" : NULL);
    }
}

static int submit(debros_node *node, const struct commands *c, enum dbr_request_type type)
{
    if (c->err != 0) {
        if (c->call != NULL) {
            dbr_call_destroy(c->call);
        }
        return dbr_call_refuse(c->req, c->err, c->why);
    }
    c->call->request.type = type;
    c->call->request.statements = c->statements;
    c->call->request.n_statements = c->n;
    return dbr_call_submit(node, c->call);
}

/* ---- Messages -------------------------------------------------------------------- */

static struct commands begin_messages(debros_streams *req, const void *items, size_t n,
                                      debros_streams_cb cb)
{
    struct commands c = begin(DBR_CALL_STREAMS, &req->base, req->ns, items, n);
    req->failed = 0;
    if (c.call != NULL) {
        c.call->callback.streams = cb;
        c.call->has_callback = cb != NULL;
        c.call->request.streams = req;
    }
    return c;
}

static void fill_post(debros_value out[POST_PARAMS], struct commands *c,
                      const char *stream, const debros_stream_post *post)
{
    debros_bytes payload = post->payload.data != NULL ? post->payload : dbr_bytes_str("");
    if (payload.len != post->payload.len) {
        refuse(c, DEBROS_EINVAL, "a payload has a length, but its data is NULL");
    }
    bool is_text = payload.len <= DEBROS_STREAM_PAYLOAD_MAX &&
                   dbr_text_is_plain(payload.data, payload.len);
    out[0] = text_of(c, stream);
    out[1] = text_of(c, post->topic);
    out[2] = post->id != NULL && post->id[0] != '\0' ? text_of(c, post->id) : unset;
    out[3] = (debros_value){is_text ? DEBROS_TEXT : DEBROS_BLOB, {.bytes = payload}};
}

int debros_stream_append(debros_node *node, debros_streams *req, debros_streams_cb cb)
{
    dbr_assert(node != NULL && req != NULL);
    struct commands c = begin_messages(req, req->posts, req->n_posts, cb);
    for (size_t i = 0; i < req->n_posts && c.err == 0; i++) {
        debros_value params[POST_PARAMS];
        fill_post(params, &c, req->stream, &req->posts[i]);
        add(&c, DBR_CMD_STREAM_APPEND, params, POST_PARAMS);
        req->failed = c.err != 0 ? i + 1 : 0;
    }
    return submit(node, &c, DBR_REQUEST_EXEC);
}

int debros_stream_statement(debros_stream_insert *out, const char *stream,
                            const debros_stream_post *post, debros_detail *detail)
{
    dbr_assert(out != NULL && post != NULL);
    struct commands c = {0};
    debros_statement append = {DBR_COMMAND(DBR_CMD_STREAM_APPEND), out->params,
                               POST_PARAMS};
    fill_post(out->params, &c, stream, post);
    check(&c, &append);
    if (c.err != 0) {
        return dbr_detail_set(detail, c.err, "%s", c.why);
    }
    (void)snprintf(out->sql, sizeof(out->sql),
                   "INSERT INTO debros_stream_%s(topic, id, payload) VALUES (?, ?, ?)",
                   stream);
    out->statement = (debros_statement){out->sql, &out->params[1], POST_PARAMS - 1};
    return 0;
}

/* 0: out of memory. */
static debros_feed create_feed(debros_node *node, const debros_streams *req)
{
    debros_pubsub like = {.event = req->event,
                          .event_data = req->event_data,
                          .overflow = DEBROS_BLOCK,
                          .queue_events = DBR_READER_QUEUE_EVENTS,
                          .queue_bytes = DBR_READER_QUEUE_SIZE};
    struct dbr_feed *feed = dbr_handle_create_feed(node, &like);
    if (feed == NULL) {
        return 0;
    }
    feed->report_size = DBR_WATCH_SMALL_SIZE;
    return feed->id;
}

int debros_stream_read(debros_node *node, debros_streams *req, debros_streams_cb cb)
{
    dbr_assert(node != NULL && req != NULL);
    struct commands c = begin_messages(req, NULL, 0, cb);
    const char *after = req->after != NULL ? req->after : "";
    struct dbr_position at = {0};
    debros_feed feed = 0;
    if (after[0] != '\0' && strcmp(after, DEBROS_STREAM_NOW) != 0 &&
        !dbr_position_read(&at, dbr_bytes_str(after))) {
        refuse(&c, DEBROS_EINVAL,
               "the position is not valid: use the position or the seq of a message, or "
               "'now'");
    }
    const debros_value params[] = {text_of(&c, req->stream), dbr_sql_integer(at.seq),
                                   dbr_sql_integer(0), dbr_sql_integer(0)};
    add(&c, DBR_CMD_STREAM_READ, params, DBR_COUNT(params));
    if (c.err == 0) {
        feed = c.call->request.feed = create_feed(node, req);
        refuse(&c, DEBROS_ENOMEM, feed == 0 ? "out of memory" : NULL);
    }
    int err = submit(node, &c, DBR_REQUEST_STREAM_READ);
    if (err != 0 && feed != 0) {
        dbr_handle_drop_feed(node, feed);
    }
    return err;
}

int debros_stream_take(debros_node *node, debros_streams *req, debros_streams_cb cb)
{
    dbr_assert(node != NULL && req != NULL);
    struct commands c = begin_messages(req, NULL, 0, cb);
    const debros_value params[] = {text_of(&c, req->stream), text_of(&c, req->consumer),
                                   dbr_sql_integer(0), dbr_sql_integer(req->count)};
    debros_statement take = {DBR_COMMAND(DBR_CMD_STREAM_TAKE), params, DBR_COUNT(params)};
    check(&c, &take);
    return submit(node, &c, DBR_REQUEST_STREAM_TAKE);
}

static int settle(debros_node *node, debros_streams *req, enum dbr_command_type type,
                  debros_streams_cb cb)
{
    dbr_assert(node != NULL && req != NULL);
    struct commands c =
        begin_messages(req, (const void *)req->receipts, req->n_receipts, cb);
    for (size_t i = 0; i < req->n_receipts && c.err == 0; i++) {
        const debros_value params[] = {text_of(&c, req->receipts[i]),
                                       dbr_sql_integer(req->delay_ms)};
        add(&c, type, params, type == DBR_CMD_STREAM_RETRY ? 2 : 1);
        req->failed = c.err != 0 ? i + 1 : 0;
    }
    return submit(node, &c, DBR_REQUEST_EXEC);
}

int debros_stream_ack(debros_node *node, debros_streams *req, debros_streams_cb cb)
{
    return settle(node, req, DBR_CMD_STREAM_ACK, cb);
}

int debros_stream_retry(debros_node *node, debros_streams *req, debros_streams_cb cb)
{
    return settle(node, req, DBR_CMD_STREAM_RETRY, cb);
}

/* ---- Administration -------------------------------------------------------------- */

static debros_value setting(const debros_stream_setup *req, unsigned bit, uint64_t value)
{
    return value != 0 || (req->given & bit) != 0 ? dbr_sql_integer(value) : unset;
}

/* For DBR_CMD_STREAM_CREATE, 0 is no limit. */
static debros_value keep_of(const debros_stream_setup *req)
{
    if (req->keep_ms == DEBROS_STREAM_FOREVER) {
        return dbr_sql_integer(req->action == DEBROS_STREAM_TRIM ? DBR_STREAM_TIME_MAX
                                                                 : 0);
    }
    bool is_zero = req->keep_ms == 0 && (req->given & DEBROS_STREAM_KEEP) != 0;
    return setting(req, DEBROS_STREAM_KEEP,
                   is_zero && req->action == DEBROS_STREAM_CREATE ? 1 : req->keep_ms);
}

static void add_action(struct commands *c, const debros_stream_setup *req)
{
    debros_value params[DBR_COMMAND_PARAMS] = {text_of(c, req->stream)};
    switch (req->action) {
    case DEBROS_STREAM_LIST:
        add(c, DBR_CMD_STREAM_LIST, &unset, 1);
        break;
    case DEBROS_STREAM_SHOW:
        add(c, DBR_CMD_STREAM_LIST, params, 1);
        break;
    case DEBROS_STREAM_CREATE:
        params[1] = keep_of(req);
        params[2] = setting(req, DEBROS_STREAM_MAX_MESSAGES, req->max_messages);
        add(c, DBR_CMD_STREAM_CREATE, params, 3);
        break;
    case DEBROS_STREAM_DROP:
        add(c, DBR_CMD_STREAM_DROP, params, 2);
        break;
    case DEBROS_STREAM_CREATE_CONSUMER:
        params[1] = text_of(c, req->consumer);
        params[2] = dbr_sql_integer(req->only_new);
        params[3] = setting(req, DEBROS_STREAM_ACK_WAIT, req->ack_wait_ms);
        params[4] = setting(req, DEBROS_STREAM_ATTEMPTS, req->attempts);
        params[5] = setting(req, DEBROS_STREAM_MAX_PENDING, req->max_pending);
        add(c, DBR_CMD_STREAM_CONSUMER, params, 6);
        break;
    case DEBROS_STREAM_DROP_CONSUMER:
        params[1] = text_of(c, req->consumer);
        add(c, DBR_CMD_STREAM_DROP, params, 2);
        break;
    case DEBROS_STREAM_CAPTURE:
    case DEBROS_STREAM_DROP_CAPTURE:
        refuse(c, DEBROS_EINVAL, req->n_tables == 0 ? "name at least one table" : NULL);
        params[2] = dbr_sql_integer(req->action == DEBROS_STREAM_CAPTURE);
        for (size_t i = 0; i < req->n_tables && c->err == 0; i++) {
            params[1] = text_of(c, req->tables[i]);
            add(c, DBR_CMD_STREAM_CAPTURE, params, 3);
        }
        break;
    case DEBROS_STREAM_TRIM:
        params[1] = keep_of(req);
        add(c, DBR_CMD_STREAM_TRIM, params, 2);
        break;
    default:
        refuse(c, DEBROS_EINVAL, "this version of the library does not know the action");
    }
}

int debros_stream_admin(debros_node *node, debros_stream_setup *req,
                        debros_stream_setup_cb cb)
{
    dbr_assert(node != NULL && req != NULL);
    bool reads = req->action == DEBROS_STREAM_LIST || req->action == DEBROS_STREAM_SHOW;
    struct commands c = begin(DBR_CALL_STREAM_SETUP, &req->base, req->ns,
                              (const void *)req->tables, req->n_tables);
    if (c.call != NULL) {
        c.call->callback.stream_setup = cb;
        c.call->has_callback = cb != NULL;
    }
    add_action(&c, req);
    return submit(node, &c, reads ? DBR_REQUEST_QUERY : DBR_REQUEST_EXEC);
}
