#include "runtime/log_sink.h"

#include <stdio.h>
#include <string.h>

#include "base/alloc.h"
#include "driver/loop.h"

struct line {
    struct dbr_list link;
    debros_log_record record; /* its module is a constant */
    char peer[DBR_LOG_PEER_LEN + 1];
    char message[];
};

void dbr_log_sink_init(struct dbr_log_sink *sink, debros_log_cb log, void *data)
{
    dbr_mutex_init(&sink->lock);
    sink->log = log;
    sink->data = data;
    dbr_list_init(&sink->waiting);
    sink->n_waiting = 0;
    atomic_init(&sink->deadline_at, DBR_TIME_NEVER);
}

/* The caller holds the lock. */
static void put_aside(struct dbr_log_sink *sink, const debros_log_record *record)
{
    size_t size = strlen(record->message) + 1;
    bool has_room = sink->n_waiting++ < DBR_LOG_SINK_WAITING;
    struct line *line = has_room ? dbr_calloc(1, sizeof(*line) + size) : NULL;
    atomic_store(&sink->deadline_at, 0);
    if (line != NULL) {
        snprintf(line->peer, sizeof(line->peer), "%s", record->peer);
        line->record = *record;
        line->record.peer = line->peer;
        line->record.message = memcpy(line->message, record->message, size);
        dbr_list_push_back(&sink->waiting, &line->link);
    }
}

/* The caller holds the lock. */
static void give(struct dbr_log_sink *sink, const debros_log_record *record)
{
    debros_log_record full = *record;
    full.time_ms = dbr_loop_wall_ms();
    if (dbr_loop_recall()) {
        put_aside(sink, &full);
    } else {
        sink->log(sink->data, &full);
    }
}

/* The caller holds the lock. */
static void give_waiting(struct dbr_log_sink *sink)
{
    struct dbr_list *item;
    while ((item = dbr_list_pop_front(&sink->waiting)) != NULL) {
        struct line *line = DBR_LIST_ENTRY(item, struct line, link);
        sink->log(sink->data, &line->record);
        sink->n_waiting--;
        dbr_free(line);
    }
    if (sink->n_waiting > 0) {
        char text[64];
        snprintf(text, sizeof(text), "%zu lines were dropped", sink->n_waiting);
        sink->n_waiting = 0;
        give(sink, &(debros_log_record){0, DEBROS_LOG_WARN, "log", "", text});
    }
}

/* The caller holds the lock. */
static void tell(struct dbr_log_sink *sink, dbr_time now)
{
    debros_log_record record;
    if (sink->n_waiting > 0 && !dbr_loop_recall()) {
        give_waiting(sink);
    }
    while (dbr_log_limit_poll(&sink->limit, &record, now)) {
        give(sink, &record);
    }
    atomic_store(&sink->deadline_at,
                 sink->n_waiting > 0 ? 0 : dbr_log_limit_deadline(&sink->limit));
}

void dbr_log_sink_finish(struct dbr_log_sink *sink)
{
    if (sink->log != NULL) {
        tell(sink, DBR_TIME_NEVER);
    }
    dbr_mutex_finish(&sink->lock);
}

void dbr_log_sink_write(void *data, const debros_log_record *record, const char *site)
{
    struct dbr_log_sink *sink = data;
    dbr_time now = dbr_loop_now();
    dbr_mutex_lock(&sink->lock);
    bool passes = dbr_log_limit_pass(&sink->limit, record, site, now);
    tell(sink, now);
    if (passes) {
        give(sink, record);
    }
    dbr_mutex_unlock(&sink->lock);
}

dbr_time dbr_log_sink_deadline(const struct dbr_log_sink *sink)
{
    return atomic_load(&sink->deadline_at);
}

void dbr_log_sink_expire(struct dbr_log_sink *sink, dbr_time now)
{
    if (dbr_log_sink_deadline(sink) <= now) {
        dbr_mutex_lock(&sink->lock);
        tell(sink, now);
        dbr_mutex_unlock(&sink->lock);
    }
}
