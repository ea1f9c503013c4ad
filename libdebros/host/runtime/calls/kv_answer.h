/* The answers to key-value calls. */
#ifndef DBR_RUNTIME_CALLS_KV_ANSWER_H
#define DBR_RUNTIME_CALLS_KV_ANSWER_H

#include "runtime/calls/call.h"

/* Node thread: converts the answer of a call whose SQL succeeded: the status as the
 * key-value store defines it, and the rows as pairs. */
int dbr_kv_answer(struct dbr_call *call, const char **detail);
/* The same for a call whose SQL failed. */
int dbr_kv_failed(struct dbr_call *call, int status, const char **detail);
/* Copies the results to the caller's request. */
void dbr_kv_show(struct dbr_call *call);

/* Fills one pair for each requested key from the rows that were found. A key that was not
 * found gets a pair without a version. */
void dbr_kv_match(debros_pair *out, const debros_kv_op *ops, size_t n,
                  const debros_result *rows);

/* The state of a get_many that reads its keys in parts. */
struct dbr_kv_parts {
    debros_pair *pairs; /* one for each key */
    size_t begin;       /* of the part that is being read */
    size_t end;
    size_t n_read;
    size_t n_checked;
    unsigned n_rereads;
};

/* kv_parts.c, node thread: `call` has received an answer. True: more parts are missing,
 * and the call goes to the core again. */
bool dbr_kv_go_on(struct dbr_call *call);

#endif
