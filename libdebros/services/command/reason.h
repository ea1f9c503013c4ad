/* Reasons of errors that came without one: members of versions that had no reasons send
 * none, and what a database remembers of a request has none. Only their texts are left,
 * which can therefore never change. Nothing else may decide by the words of a text. */
#ifndef DBR_COMMAND_REASON_H
#define DBR_COMMAND_REASON_H

/* DEBROS_REASON_*, a code of SQLite, or 0. */
int dbr_sql_reason_of_text(int status, const char *detail);
/* The detail of a reply without the number of its statement. */
const char *dbr_sql_detail_message(const char *text);

#endif
