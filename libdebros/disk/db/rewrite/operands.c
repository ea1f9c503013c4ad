#include "db/rewrite/operands.h"

#include "db/rewrite/rewrite.h"

static bool is_number(struct dbr_sql_token token)
{
    return token.type == DBR_TOKEN_WORD && *token.at >= '0' && *token.at <= '9';
}

bool dbr_operands_see(const struct dbr_operands *c, const char *words)
{
    return !c->expects_name && dbr_rewrite_is_among(c->next, words);
}

static bool ends_operand(const struct dbr_operands *c)
{
    static const char reserved[] =
        "ALL AND AS BETWEEN CASE COLLATE DISTINCT ELSE ESCAPE EXISTS FROM HAVING IN "
        "INDEX "
        "INTO IS JOIN LIMIT ON OR RETURNING SELECT SET TABLE THEN UPDATE WHEN WHERE ";
    if (c->next.type == DBR_TOKEN_SIGN) {
        return dbr_rewrite_is_sign_of(c->next, is_number(c->last) ? ".)?" : ")?");
    }
    if (dbr_operands_see(c, "NOT ")) {
        return c->has_operand;
    }
    bool may_begin_query = c->last.type == DBR_TOKEN_END ||
                           dbr_sql_token_is_sign(c->last, '(') ||
                           dbr_rewrite_is_among(c->last, "AS WITH ");
    if (may_begin_query && dbr_operands_see(c, "WITH RECURSIVE ")) {
        return dbr_operands_see(c, "RECURSIVE ") && !dbr_sql_token_is(c->last, "WITH");
    }
    if (dbr_operands_see(c, "BY GLOB LIKE MATCH OFFSET OVER REGEXP WITH ")) {
        return !c->has_operand;
    }
    return !dbr_operands_see(c, reserved);
}

void dbr_operands_take(struct dbr_operands *c)
{
    c->has_operand = ends_operand(c);
    c->expects_name = !c->has_operand && dbr_rewrite_is_sign_of(c->next, ".:@#");
    c->last = c->next;
    c->next = dbr_sql_token_after(c->next);
}

void dbr_operands_take_group(struct dbr_operands *c)
{
    if (dbr_sql_token_is_sign(c->next, '(')) {
        c->next = dbr_rewrite_closing(c->next);
    }
    dbr_operands_take(c);
}

void dbr_operands_take_case(struct dbr_operands *c)
{
    dbr_operands_take(c);
    for (size_t depth = 1; depth > 0 && c->next.type != DBR_TOKEN_END;
         dbr_operands_take_group(c)) {
        depth += dbr_operands_see(c, "CASE ") ? 1 : 0;
        depth -= dbr_operands_see(c, "END ") && c->has_operand ? 1 : 0;
    }
}

bool dbr_operands_go_on(const struct dbr_operands *c)
{
    bool touches = c->next.at == c->last.at + c->last.len;
    if (c->next.type == DBR_TOKEN_END) {
        return false;
    }
    if (c->expects_name || (c->has_operand && dbr_sql_token_is_sign(c->next, '.'))) {
        return true;
    }
    if (c->next.type == DBR_TOKEN_QUOTED) {
        return touches && ((*c->last.at == *c->next.at && *c->next.at != '[') ||
                           (dbr_sql_token_is(c->last, "X") && *c->next.at == '\''));
    }
    return touches && c->next.type == DBR_TOKEN_WORD &&
           dbr_rewrite_is_sign_of(c->last, is_number(c->next) ? ".?" : ".");
}
