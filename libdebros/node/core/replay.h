/* After a crash, the databases lack the writes whose pages were in memory. The only voter
 * of a cluster knows that its whole log is committed, and applies them again at once. */
#ifndef DBR_CORE_REPLAY_H
#define DBR_CORE_REPLAY_H

#include <stdbool.h>
#include <stdint.h>

struct dbr_core;
struct dbr_group;
struct dbr_log_state;

/* The last command that a new replica applies without a word from others; 0: none. */
uint64_t dbr_replay_end(const struct dbr_group *group, const struct dbr_log_state *state);
/* These two are about group 0. */
uint64_t dbr_core_replay_end(const struct dbr_core *core,
                             const struct dbr_log_state *state);
bool dbr_core_has_applied(const struct dbr_core *core, uint64_t index);
/* Whether the replicas of the other groups are open, and have applied that command. */
bool dbr_core_are_replicas_ready(const struct dbr_core *core);

#endif
