/* The effects of the core, in order: what it wants the outside to do. */
#ifndef DBR_FRAME_EFFECTS_H
#define DBR_FRAME_EFFECTS_H

#include <stdbool.h>

#include "core/jobs.h"
#include "debros.h"

struct dbr_core;
struct dbr_effect;

/* Queues an effect for dbr_core_poll(). */
void dbr_core_effect(struct dbr_core *core, const struct dbr_effect *effect);
/* The node cannot continue. Only the first reason is reported. */
#ifdef __GNUC__
__attribute__((format(printf, 3, 4)))
#endif
void dbr_core_fatal(struct dbr_core *core, int status, const char *format, ...);
/* The node cannot continue, with a DEBROS_REASON_* or 0. */
#ifdef __GNUC__
__attribute__((format(printf, 4, 5)))
#endif
void dbr_core_fatal_for(struct dbr_core *core, int status, int reason, const char *format,
                        ...);
/* Gives a job to the store. */
void dbr_core_job(struct dbr_core *core, enum dbr_job_kind kind, void *job);
/* Queues the last event of a feed. `reason`: DEBROS_REASON_*, a code of SQLite, or 0.
 * False: out of memory. */
bool dbr_core_end_feed(struct dbr_core *core, debros_feed feed, int status, int reason,
                       const char *detail);

#endif
