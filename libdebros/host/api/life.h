/* A name can be erased and created again between two steps of a backup or a restore. Each
 * step then succeeds, and the result has parts of two namespaces. */
#ifndef DBR_API_LIFE_H
#define DBR_API_LIFE_H

#include "api/talk.h"

#define DBR_LIFE_ASK_MS 5000U /* a backup must also work without group 0 */

/* A number that changes when t->ns is created or undropped. 0: it is not known, as at a
 * member before 0.10.34. */
uint64_t dbr_life_ask(const struct dbr_talk *t);
/* Returns ECONFLICT, with its text. */
int dbr_life_dropped(const struct dbr_talk *t);
/* ECONFLICT: the namespace has another one now. */
int dbr_life_compare(const struct dbr_talk *t, uint64_t life, uint64_t now);
/* The same with an own question. */
int dbr_life_check(const struct dbr_talk *t, uint64_t life);

#endif
