/* The leader of group 0 makes the steps that cluster/moves/mover.h decides. */
#ifndef DBR_DIRECTORY_MOVE_STEPS_H
#define DBR_DIRECTORY_MOVE_STEPS_H

#include "base/clock.h"

struct dbr_core;

void dbr_move_steps_look(struct dbr_core *core, dbr_time now);

#endif
