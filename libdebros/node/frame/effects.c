/* The effects that the core wants the outside to carry out, in order. */
#include "frame/effects.h"

#include <stdarg.h>

#include "base/detail.h"
#include "base/event.h"
#include "base/ring.h"
#include "frame/frame.h"
#include "frame/groups.h"
#include "frame/jobs.h"
#include "frame/wake.h"
#include "group/group.h"

void dbr_core_effect(struct dbr_core *core, const struct dbr_effect *effect)
{
    struct dbr_effect full = *effect;
    if (full.detail == NULL) {
        full.detail = "";
    }
    /* Operations, jobs and requests must not be lost. The limit of the ring is far above
     * what the tables below allow, so only missing memory can cause this error. */
    if (!dbr_ring_push(&core->effects, &full)) {
        dbr_core_fatal(core, DEBROS_ENOMEM, "out of memory");
    }
}

static void end_node(struct dbr_core *core, int status, int reason, const char *format,
                     va_list args)
{
    if (core->is_fatal) {
        return;
    }
    core->is_fatal = true;
    dbr_wake_all(core);
    DBR_FOREACH_GROUP(group, core)
    {
        dbr_group_halt(group);
    }
    (void)dbr_detail_vset(&core->detail, status, format, args);
    dbr_log(core->config.logger, DEBROS_LOG_ERROR, "core", "%s", core->detail.text);
    struct dbr_effect effect = {.type = DBR_CORE_FATAL,
                                .status = status,
                                .reason = reason,
                                .detail = core->detail.text};
    dbr_ring_push(&core->effects, &effect);
}

void dbr_core_fatal(struct dbr_core *core, int status, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    end_node(core, status, 0, format, args);
    va_end(args);
}

void dbr_core_fatal_for(struct dbr_core *core, int status, int reason, const char *format,
                        ...)
{
    va_list args;
    va_start(args, format);
    end_node(core, status, reason, format, args);
    va_end(args);
}

void dbr_core_job(struct dbr_core *core, enum dbr_job_kind kind, void *job)
{
    struct dbr_effect effect = {.type = DBR_CORE_JOB, .kind = kind, .job = job};
    dbr_core_effect(core, &effect);
}

bool dbr_core_end_feed(struct dbr_core *core, debros_feed feed, int status, int reason,
                       const char *detail)
{
    struct dbr_event *event =
        dbr_event_create(DEBROS_EVENT_CLOSED, feed, strlen(detail) + 1);
    if (event == NULL) {
        return false;
    }
    event->event.status = status;
    event->event.reason = reason;
    event->event.detail = memcpy(event->data, detail, strlen(detail) + 1);
    struct dbr_effect effect = {.type = DBR_CORE_EVENT, .event = event};
    dbr_core_effect(core, &effect);
    return true;
}
