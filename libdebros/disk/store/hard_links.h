/* Programs such as hardlink, jdupes and `cp -al` give two names to one file. A write to
 * the log or a database would then change another one too. So such a file is replaced by
 * a copy before it is opened. If that fails, a warning says so. */
#ifndef DBR_STORE_HARD_LINKS_H
#define DBR_STORE_HARD_LINKS_H

#include "store/store.h"

/* All files in log/ and db/. None may be open. It fails only for a shortage, such as
 * ENOSPC: a file that cannot be read needs a repair, which replaces it. */
int dbr_hard_links_end_all(const struct dbr_store_config *config, debros_detail *detail);
/* The files of a closed database. */
void dbr_hard_links_end(const struct dbr_store_config *config, const char *database);

#endif
