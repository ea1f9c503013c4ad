/* Walks through a statement, and knows where an operand ends. SQLite also takes many
 * keywords for names, such as LIKE, BY and END: only their place tells which they are. */
#ifndef DBR_DB_REWRITE_OPERANDS_H
#define DBR_DB_REWRITE_OPERANDS_H

#include "command/token.h"

/* Begin with `next` alone. */
struct dbr_operands {
    struct dbr_sql_token last; /* that was taken */
    struct dbr_sql_token next;
    bool has_operand;  /* before `next`, or before its NOT: an operator can follow */
    bool expects_name; /* `next` is a name, even if it is a keyword */
};

void dbr_operands_take(struct dbr_operands *c);
/* One token, or all from a bracket to its partner. */
void dbr_operands_take_group(struct dbr_operands *c);
/* All from CASE to its END. */
void dbr_operands_take_case(struct dbr_operands *c);
/* Whether `next` is a part of the operand of `last`: 'it''s', x'00', :name, ?1 and
 * table.column are several tokens. */
bool dbr_operands_go_on(const struct dbr_operands *c);
/* Whether `next` is one of these keywords: see dbr_rewrite_is_among(). */
bool dbr_operands_see(const struct dbr_operands *c, const char *words);

#endif
