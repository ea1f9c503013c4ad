/* SQLite applies the WAL or the journal that has the name of a file, also if it is left
 * from an earlier file. That destroys a new backup. */
#ifndef DBR_FILES_JOURNAL_H
#define DBR_FILES_JOURNAL_H

#include "debros.h"

/* Before a database gets this path. EEXISTS: there is such a file with content. */
int dbr_journal_refuse(const char *path, debros_detail *detail);

#endif
