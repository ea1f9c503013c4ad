#include "sql/route/long_texts.h"

#include <string.h>

#include "sql/internal.h"

static bool has_long_text(const struct dbr_sql_transaction *transaction)
{
    for (size_t i = 0; i < transaction->n_statements; i++) {
        if (strlen(transaction->statements[i].sql) > DBR_SQL_OLD_TEXT) {
            return true;
        }
    }
    return false;
}

static bool is_old(const struct dbr_sql *sql, const struct dbr_peer_id *peer)
{
    struct dbr_peer_info info;
    return dbr_swarm_peer_info(sql->config.swarm, peer, &info) &&
           dbr_agent_refuses_long_texts(info.agent);
}

bool dbr_long_texts_refuse(struct dbr_sql *sql, struct dbr_pending *p,
                           const struct dbr_peer_id *peer, dbr_time now)
{
    if (!has_long_text(&p->transaction) || (peer != NULL && !is_old(sql, peer))) {
        return false;
    }
    dbr_sql_refuse_copy(sql, p, now, DEBROS_ELIMIT, DEBROS_REASON_OLD_VERSION,
                        "a statement of more than 1 MiB needs libdebros 0.9.5 on all "
                        "members: update them, or use parameters");
    return true;
}
