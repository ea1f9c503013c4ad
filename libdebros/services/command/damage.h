/* What the databases of a replica tell about the faults of its disk.
 *
 * A *damaged* page does not have its expected checksum. Only work that needs this page
 * fails. Any replica that has a page with this checksum can repair it in its place.
 *
 * A database *differs* if it is missing, cannot be opened, does not give the committed
 * sum, or has left out an entry. All its requests are refused. If its damaged pages are
 * the cause, it goes on after their repair. Otherwise it needs a snapshot. */
#ifndef DBR_COMMAND_DAMAGE_H
#define DBR_COMMAND_DAMAGE_H

#include <stdbool.h>
#include <stdint.h>

#include "command/types.h"

#define DBR_DAMAGE_PAGES  4096U /* of one database are known at a time, at most */
#define DBR_DAMAGE_WHAT   200U
#define DBR_FORKED_FOLDER "forked"

struct dbr_damage {
    uint32_t n_pages;              /* damaged ones, in all databases */
    uint32_t n_differing;          /* databases */
    bool has_fork;                 /* DBR_FORKED_FOLDER has a file: store/repair/fork.h */
    bool was_empty;                /* db/ has lacked even _system at the start */
    bool can_resume;               /* the job DBR_APPLY_RESUME has work */
    char ns[DBR_SQL_MAX_NAME + 1]; /* one that has a fault; "": none has */
    char what[DBR_DAMAGE_WHAT];    /* this fault in words, with its file */
    /* Since the start. A page counts once, and so does a database that differs. */
    uint64_t n_found;
    uint64_t n_repaired;
};

#endif
