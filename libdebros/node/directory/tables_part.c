#include "directory/tables_part.h"

#include "directory/state.h"
#include "directory/tables_follower.h"
#include "directory/tables_source.h"
#include "directory/tables_state.h"
#include "frame/frame.h"

int dbr_tables_part_create(struct dbr_core *core, dbr_time now)
{
    dbr_tables_follower_start(core, now);
    return 0;
}

void dbr_tables_part_destroy(struct dbr_core *core)
{
    dbr_tables_source_finish(core);
    dbr_buf_finish(&core->directory->tables->own.rows);
    dbr_buf_finish(&core->directory->tables->steps);
}

void dbr_tables_part_stream(struct dbr_core *core, const struct dbr_swarm_event *event,
                            dbr_time now)
{
    if (!dbr_tables_follower_stream(core, event, now)) {
        dbr_tables_source_stream(core, event, now);
    }
}

dbr_time dbr_tables_part_deadline(const struct dbr_core *core)
{
    if (core->is_fatal) {
        return DBR_TIME_NEVER;
    }
    return dbr_time_min(dbr_tables_follower_deadline(core),
                        dbr_tables_source_deadline(core));
}

void dbr_tables_part_expire(struct dbr_core *core, dbr_time now)
{
    dbr_tables_follower_expire(core, now);
    dbr_tables_source_expire(core, now);
}
