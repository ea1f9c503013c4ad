#include "sql/activity/request_log.h"

#include <stdarg.h>
#include <stdio.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/hash.h"
#include "base/log_limit.h"
#include "base/text.h"
#include "sql/internal.h"

#define LINE_SIZE 900

static const char *const subjects[] = {"slow", "refused", "canceled", "blocking"};

struct dbr_log_budget {
    UT_hash_handle hh;
    struct budget_key {
        uint8_t subject;
        char tenant[DBR_SQL_MAX_NAME + 24]; /* in words */
    } key;
    dbr_time ends_at;
    uint64_t n;
};

void dbr_request_log_finish(struct dbr_request_log *log)
{
    struct dbr_log_budget *budget = log->budgets;
    HASH_CLEAR(hh, log->budgets);
    while (budget != NULL) {
        struct dbr_log_budget *next = budget->hh.next;
        dbr_free(budget);
        budget = next;
    }
}

static void name_tenant(struct budget_key *out, const struct dbr_access *access,
                        const struct dbr_caller *caller)
{
    const struct dbr_access_key *key = dbr_access_key(access, &caller->peer);
    char id[DBR_PEER_ID_TEXT_SIZE];
    if (caller->kind != DBR_CALLER_TENANT) {
        (void)snprintf(out->tenant, sizeof(out->tenant), "%s",
                       dbr_peer_id_text(&caller->peer, id));
    } else if (key != NULL && key->grants != NULL) {
        (void)snprintf(out->tenant, sizeof(out->tenant), "the keys of '%s'",
                       key->grants->ns);
    } else {
        (void)snprintf(out->tenant, sizeof(out->tenant), "keys without a role");
    }
}

static struct dbr_log_budget *find(const struct dbr_request_log *log,
                                   const struct budget_key *key)
{
    struct dbr_log_budget *budget = NULL;
    HASH_FIND(hh, log->budgets, key, sizeof(*key), budget);
    return budget;
}

/* NULL: out of memory. */
static struct dbr_log_budget *budget_of(struct dbr_request_log *log,
                                        struct budget_key key, dbr_time now)
{
    struct dbr_log_budget *budget = find(log, &key);
    if (budget == NULL && HASH_COUNT(log->budgets) >= DBR_REQUEST_LOG_BUDGETS) {
        key = (struct budget_key){key.subject, "other callers"};
        budget = find(log, &key);
    }
    if (budget != NULL || (budget = dbr_calloc(1, sizeof(*budget))) == NULL) {
        return budget;
    }
    budget->key = key;
    budget->ends_at = dbr_time_add(now, DBR_REQUEST_LOG_MS);
    HASH_ADD(hh, log->budgets, key, sizeof(budget->key), budget);
    if (!dbr_hash_added(budget)) {
        dbr_free(budget);
        return NULL;
    }
    return budget;
}

void dbr_request_log(struct dbr_sql *sql, enum dbr_log_subject subject,
                     const struct dbr_caller *caller, dbr_time now, const char *format,
                     ...)
{
    struct budget_key key = {.subject = (uint8_t)subject};
    char text[LINE_SIZE];
    char id[DBR_PEER_ID_TEXT_SIZE];
    va_list args;
    if (sql->config.logger == NULL) {
        return;
    }
    name_tenant(&key, sql->config.access, caller);
    struct dbr_log_budget *budget = budget_of(&sql->log, key, now);
    if (budget == NULL || ++budget->n > DBR_REQUEST_LOG_BURST) {
        return;
    }
    va_start(args, format);
    (void)dbr_text_format(text, sizeof(text), format, args);
    va_end(args);
    dbr_log_peer(sql->config.logger, DEBROS_LOG_INFO, DBR_LOG_REQUESTS,
                 dbr_peer_id_text(&caller->peer, id), "%s: %s", subjects[subject], text);
}

void dbr_request_log_refusal(struct dbr_sql *sql, const struct dbr_caller *caller,
                             const char *what, const char *ns, const char *why,
                             dbr_time now)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    bool has_ns = ns[0] != '\0';
    dbr_request_log(sql, DBR_LOG_REFUSED, caller, now, "%s of %s%s%.64s%s: %s", what,
                    dbr_peer_id_text(&caller->peer, id), has_ns ? " in '" : "", ns,
                    has_ns ? "'" : "", why);
}

dbr_time dbr_request_log_deadline(const struct dbr_request_log *log)
{
    return log->budgets != NULL ? log->budgets->ends_at : DBR_TIME_NEVER;
}

void dbr_request_log_expire(struct dbr_sql *sql, dbr_time now)
{
    while (sql->log.budgets != NULL && sql->log.budgets->ends_at <= now) {
        struct dbr_log_budget *budget = sql->log.budgets;
        dbr_assert(budget->hh.prev == NULL);
        if (budget->n > DBR_REQUEST_LOG_BURST) {
            dbr_log(sql->config.logger, DEBROS_LOG_INFO, DBR_LOG_REQUESTS,
                    "%s: %llu more requests of %s in %u s", subjects[budget->key.subject],
                    (unsigned long long)(budget->n - DBR_REQUEST_LOG_BURST),
                    budget->key.tenant, DBR_REQUEST_LOG_MS / 1000);
        }
        HASH_DELETE(hh, sql->log.budgets, budget);
        dbr_free(budget);
    }
}
