/* Tokenizers of full text search with which SQL could crash the process, or run code. */
#ifndef DBR_DB_TOKENIZERS_H
#define DBR_DB_TOKENIZERS_H

#include <sqlite3.h>

/* tokenize = 'trigram case_sensitive', without a value: FTS5 reads one all the same, and
 * the process ends, on every member and again at each start. From SQLite 3.41 on this is
 * an error, and so it is here.
 *
 * fts3_tokenizer() shows the address of code, and Debian's SQLite lets it set one. Here
 * it always fails. An authorizer is not enough: it sees neither a CHECK that ALTER TABLE
 * adds nor a DEFAULT. Returns SQLite's code. */
int dbr_tokenizers_repair(sqlite3 *sql);

#endif
