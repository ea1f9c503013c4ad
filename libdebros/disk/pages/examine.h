/* Decides whether the files of a database are right: the checksums of its pages
 * (vfs/checks.h) must give the committed sum (page_sum.h). No page may be dirty. */
#ifndef DBR_PAGES_EXAMINE_H
#define DBR_PAGES_EXAMINE_H

#include <stdint.h>

struct dbr_checks;
struct dbr_pages;

/* For a database that was just opened. Usually this reads no page. If the checksums do
 * not give its sum, or the sum is not known, it reads all pages and notes theirs.
 *
 * 0: the checksums are trusted from now on, though pages may be damaged. EPROTO: it must
 * not be used; the pages that differ from their checksums are noted. Or a shortage. */
int dbr_examine(struct dbr_pages *pages);

/* Later: whether they still give the sum. It reads no page. EPROTO: they do not. */
int dbr_examine_again(struct dbr_pages *pages);

/* What they give, with the WAL. It reads no page. */
int dbr_examine_sum(struct dbr_pages *pages, uint64_t *out);

/* What the checksums of the database file give, without its WAL. */
uint64_t dbr_examine_sum_of_file(struct dbr_checks *checks);

#endif
