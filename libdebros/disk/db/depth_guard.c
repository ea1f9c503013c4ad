/* Apart from depth.c, which the program links too: it must get no second meter. */
#include "base/check.h"
#include "base/detail.h"
#include "depth.h"
#include "vfs/meter.h"

struct guard {
    struct dbr_meter meter;
    bool has_refused;
};

static void note_refusal(struct dbr_meter *meter)
{
    DBR_CONTAINER_OF(meter, struct guard, meter)->has_refused = true;
}

/* Such a file is not in our VFS, so the meter asks nothing else. */
int dbr_depth_guard(int (*step)(void *data), void *data, debros_detail *detail)
{
    static const struct dbr_meter_ops ops = {.is_too_deep = note_refusal};
    struct guard guard = {.meter = {.ops = &ops,
                                    .memory_mark = INT64_MAX,
                                    .until_look = INT64_MAX,
                                    .large = INT64_MAX,
                                    .stack_floor = (uintptr_t)__builtin_frame_address(0) -
                                                   DBR_DEPTH_STACK}};
    dbr_meter_begin(&guard.meter);
    int err = step(data);
    dbr_meter_end();
    return err == 0 || !guard.has_refused
               ? err
               : dbr_detail_set(
                     detail, DEBROS_ELIMIT,
                     "the schema of the file passes the depth limit, %u bytes of "
                     "stack: drop its deepest views or triggers",
                     DBR_DEPTH_STACK);
}
