/* The directory as a part of the node. Each member reads it, and has the replicas that it
 * lists. The leader of group 0 places them (placer.h). */
#ifndef DBR_DIRECTORY_DIRECTORY_PART_H
#define DBR_DIRECTORY_DIRECTORY_PART_H

#include "base/bytes.h"
#include "base/clock.h"

struct dbr_core;

void dbr_directory_part_destroy(struct dbr_core *core);
dbr_time dbr_directory_part_deadline(const struct dbr_core *core);
void dbr_directory_part_expire(struct dbr_core *core, dbr_time now);
/* Takes the rows of dbr_directory_query as of `index`. False: they are old or bad. */
bool dbr_directory_part_take(struct dbr_core *core, const debros_result *rows,
                             uint64_t index, dbr_time now);

#endif
