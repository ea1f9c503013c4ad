/* Answers of writes, kept in memory until their clients have them. A client that has lost
 * the connection sends the write again and gets its answer from here.
 *
 * The next leader has only what the databases hold: small answers with the rows that the
 * write returned (db/dedup/saved_answers.h), of others the numbers (db/dedup/dedup.h). If
 * such a write comes again, the client is told that the result is lost. */
#ifndef DBR_SQL_WRITE_ANSWERS_H
#define DBR_SQL_WRITE_ANSWERS_H

#include "access/pools.h"
#include "base/clock.h"
#include "base/list.h"
#include "command/types.h"

#define DBR_ANSWERS_CLIENT_SIZE (1u << 20)  /* bytes for one client */
#define DBR_ANSWERS_SIZE        (32u << 20) /* and for all: a pool */
#define DBR_ANSWERS_MS          600000u     /* no request waits for longer */

struct dbr_answers_client;

struct dbr_answers {
    struct dbr_answers_client *clients; /* hash */
    struct dbr_list all;                /* the oldest first */
    struct dbr_pool pool; /* of bytes; the `items` of a holder: the oldest first */
};

void dbr_answers_init(struct dbr_answers *answers);
void dbr_answers_finish(struct dbr_answers *answers);
/* Copies `reply`, for which the oldest answers of `ns` make room. One that is too large
 * for its client or for the share of `ns` is not kept, nor one that is there already. */
void dbr_answers_keep(struct dbr_answers *answers, const struct dbr_sql_key *key,
                      const char *ns, const struct dbr_sql_reply *reply, dbr_time now);
/* The client has the answers of all its writes below `seq`. */
void dbr_answers_confirm(struct dbr_answers *answers, const uint8_t *client,
                         uint64_t seq);
/* A copy, which is the caller's. NULL: there is none, or no memory. */
struct dbr_sql_reply *dbr_answers_find(const struct dbr_answers *answers,
                                       const struct dbr_sql_key *key);

#endif
