#include "db/rewrite/column_names.h"

#include <string.h>

#include "db/rewrite/operands.h"

static bool ends_column(const struct dbr_operands *c)
{
    if (c->next.type == DBR_TOKEN_END || dbr_rewrite_is_sign_of(c->next, ",)")) {
        return true;
    }
    if (dbr_operands_see(c, "WINDOW ")) {
        return dbr_sql_token_is(dbr_sql_token_after(dbr_sql_token_after(c->next)), "AS");
    }
    return dbr_operands_see(c, "EXCEPT FROM GROUP HAVING INTERSECT LIMIT ON ORDER "
                               "RETURNING UNION WHERE ") &&
           (c->has_operand || !dbr_sql_token_is(c->last, "DISTINCT"));
}

/* False: it has an alias, or is a star. */
static bool take_column(struct dbr_operands *c)
{
    bool is_named = false;
    while (!ends_column(c)) {
        if (!dbr_operands_go_on(c)) {
            is_named = (c->has_operand || dbr_sql_token_is(c->last, "AS")) &&
                       c->next.type != DBR_TOKEN_SIGN &&
                       !dbr_operands_see(c, "ISNULL NOTNULL NULL ");
        }
        if (dbr_operands_see(c, "CASE ")) {
            dbr_operands_take_case(c);
        } else {
            dbr_operands_take_group(c);
        }
    }
    return !is_named && c->has_operand;
}

/* A column of a table keeps its own name, also in brackets or with COLLATE. */
static bool needs_alias(struct dbr_operands c, const char *end,
                        bool (*may_change)(struct dbr_sql_token token))
{
    bool changes = false;
    bool is_expression = false;
    for (; c.next.at < end; dbr_operands_take(&c)) {
        changes = changes || may_change(c.next);
        if (c.has_operand) {
            is_expression |= !dbr_operands_go_on(&c) &&
                             !dbr_operands_see(&c, "COLLATE ") &&
                             !dbr_sql_token_is_sign(c.next, ')');
        } else {
            is_expression |= dbr_rewrite_is_sign_of(c.next, "+-~") ||
                             dbr_operands_see(&c, "CASE EXISTS NOT SELECT ");
        }
    }
    return changes && is_expression;
}

/* SQLite's name includes the comments after the expression. */
static void add_alias(struct dbr_rewrite *rewrite, const char *begin, const char *end)
{
    dbr_rewrite_replace(rewrite, end, 0, " AS '");
    end = dbr_sql_token_exact(end).at;
    while (strchr(" \t\n\f\r", end[-1]) != NULL) {
        end--;
    }
    for (const char *at = begin; at < end; at++) {
        dbr_buf_add(&rewrite->text, *at == '\'' ? "''" : at, *at == '\'' ? 2 : 1);
    }
    dbr_buf_str(&rewrite->text, "'");
}

int dbr_column_names_keep(struct dbr_rewrite *rewrite, const char **sql,
                          bool (*may_change)(struct dbr_sql_token token))
{
    struct dbr_operands c = {.next = dbr_sql_token(*sql)};
    bool is_in_list = false;
    dbr_rewrite_begin(rewrite, *sql);
    while (c.next.type != DBR_TOKEN_END) {
        is_in_list = dbr_operands_see(&c, "SELECT RETURNING ") ||
                     (is_in_list && dbr_sql_token_is_sign(c.next, ','));
        dbr_operands_take(&c);
        if (is_in_list && dbr_operands_see(&c, "ALL DISTINCT ")) {
            dbr_operands_take(&c);
        }
        struct dbr_operands first = c;
        if (is_in_list && take_column(&c) && needs_alias(first, c.next.at, may_change)) {
            add_alias(rewrite, first.next.at, c.last.at + c.last.len);
        }
    }
    return dbr_rewrite_end(rewrite, sql);
}
