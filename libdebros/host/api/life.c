#include "api/life.h"

#include "base/detail.h"
#include "runtime/calls/ns_info.h"

uint64_t dbr_life_ask(const struct dbr_talk *t)
{
    debros_ns show = {.base.timeout = DBR_LIFE_ASK_MS, .ns = t->ns};
    int err = debros_ns_show(t->node, &show, NULL);
    err = err == 0 ? debros_wait(t->node, &show.base) : err;
    uint64_t life = err == 0 ? dbr_ns_info_created(show.info) : 0;
    debros_release(t->node, &show.base);
    return life;
}

int dbr_life_dropped(const struct dbr_talk *t)
{
    return dbr_detail_set(t->detail, DEBROS_ECONFLICT,
                          "the namespace %s was dropped meanwhile, so the copy can be "
                          "incomplete: begin again",
                          t->ns);
}

int dbr_life_compare(const struct dbr_talk *t, uint64_t life, uint64_t now)
{
    return life == 0 || now == 0 || now == life ? 0 : dbr_life_dropped(t);
}

int dbr_life_check(const struct dbr_talk *t, uint64_t life)
{
    return life != 0 ? dbr_life_compare(t, life, dbr_life_ask(t)) : 0;
}
