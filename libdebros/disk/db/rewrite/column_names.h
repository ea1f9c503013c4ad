/* SQLite names a result column without an alias by its text. So before like.h or
 * strict_names.h changes this text, the column gets its old text as an alias. */
#ifndef DBR_DB_REWRITE_COLUMN_NAMES_H
#define DBR_DB_REWRITE_COLUMN_NAMES_H

#include "db/rewrite/rewrite.h"

/* Does so for each expression with a token that `may_change`. The statement grows at most
 * in proportion, because subqueries within a result column stay as they are. SQLite's
 * code. */
int dbr_column_names_keep(struct dbr_rewrite *rewrite, const char **sql,
                          bool (*may_change)(struct dbr_sql_token token));

#endif
