/* What a backup and a restore share: they send queries and wait for the answers, and they
 * tell their caller how far they are. */
#ifndef DBR_API_TALK_H
#define DBR_API_TALK_H

#include <stdbool.h>
#include <stdint.h>

#include "debros.h"

#define DBR_TALK_DEFAULT_NS "default"

struct dbr_talk_progress {
    uint64_t bytes;
    uint64_t total;
    bool is_stopped;                   /* by the caller */
    uint32_t missed_partitions;        /* see dbr_sql_missed_partitions() */
    struct dbr_restore_helper *helper; /* restore/stack.c; NULL: none runs */
};

struct dbr_talk {
    debros_node *node;
    debros_backup *backup;
    debros_detail *detail;
    const char *ns;
    uint32_t partitions; /* `ns` is one of so many, or their parent; 0: neither */
    uint64_t before;     /* bytes of other partitions, for the progress: that are done, */
    uint64_t after;      /* and that are expected */
    enum debros_level level;
    bool is_inner; /* the caller is a thread of the library */
    struct dbr_talk_progress *progress;
};

struct dbr_talk_question {
    debros_sql req;
    debros_statement statement;
    debros_value params[3];
    bool asked;
};

/* Copies the error message of a request and frees its results. Returns `err`. */
int dbr_talk_complain(const struct dbr_talk *t, debros_sql *req, int err);
/* The same for any request that has ended with `err`, also with 0. */
int dbr_talk_explain(const struct dbr_talk *t, debros_req *req, int err);
/* For a statement that takes longer with the size of the backup. */
debros_msec dbr_talk_long_timeout(const struct dbr_talk *t);
/* Waits for such a statement, which the caller can stop. An error frees the results. */
int dbr_talk_await(const struct dbr_talk *t, debros_sql *req);
/* ECANCELED: the caller wants to stop. */
int dbr_talk_report(const struct dbr_talk *t, uint64_t bytes, uint64_t total);

/* Sends a query with the first `n` parameters of `q`. */
int dbr_talk_send(const struct dbr_talk *t, struct dbr_talk_question *q, const char *text,
                  size_t n);
/* The same with these numbers as its parameters. */
int dbr_talk_ask(const struct dbr_talk *t, struct dbr_talk_question *q, const char *text,
                 const uint64_t *params, size_t n);
/* Waits for the answer and returns its first row, which is valid until
 * debros_release(). */
int dbr_talk_hear(const struct dbr_talk *t, struct dbr_talk_question *q, size_t n_columns,
                  const debros_value **row);
/* Runs a query that returns two numbers. */
int dbr_talk_ask_two(const struct dbr_talk *t, const char *text, const uint64_t *params,
                     size_t n, uint64_t out[2]);
/* Ends the questions that have no answer yet. */
void dbr_talk_cancel(const struct dbr_talk *t, struct dbr_talk_question *list, size_t n);
/* Removes the temporary file `id` of the member. An error does not matter: the file goes
 * after a minute anyway, and the message of an earlier error must stay. */
void dbr_talk_end(const struct dbr_talk *t, uint64_t id);

#endif
