#include "api/restore/stack.h"

#include "base/detail.h"
#include "db/depth.h"
#include "os/mutex.h"
#include "os/thread.h"

enum turn { HELPER, CALLER };

/* The two threads take turns. */
struct dbr_restore_helper {
    const struct dbr_talk *talk;
    const struct dbr_source *source; /* to be opened; NULL: `step` runs */
    int (*step)(struct dbr_unload *from, debros_detail *detail);
    struct dbr_unload *from;
    int err;
    struct dbr_mutex lock;
    struct dbr_cond changed;
    enum turn turn;
    uint64_t size; /* to be reported */
    bool has_ended;
};

static void await(struct dbr_restore_helper *helper, enum turn turn)
{
    dbr_mutex_lock(&helper->lock);
    while (helper->turn != turn) {
        dbr_cond_wait(&helper->changed, &helper->lock);
    }
    dbr_mutex_unlock(&helper->lock);
}

static void pass(struct dbr_restore_helper *helper, enum turn turn)
{
    dbr_mutex_lock(&helper->lock);
    helper->turn = turn;
    dbr_cond_signal(&helper->changed);
    dbr_mutex_unlock(&helper->lock);
}

/* While the file is checked, nothing of it is done. */
static bool may_go_on(void *talk, uint64_t size)
{
    const struct dbr_talk *t = talk;
    struct dbr_restore_helper *helper = t->progress->helper;
    if (helper == NULL) {
        return dbr_talk_report(t, 0, size) == 0;
    }
    helper->size = size;
    pass(helper, CALLER);
    await(helper, HELPER);
    return !t->progress->is_stopped;
}

static int work(void *data)
{
    struct dbr_restore_helper *h = data;
    return h->source != NULL ? dbr_unload_open(&h->from, h->source, h->talk->detail)
                             : h->step(h->from, h->talk->detail);
}

static void *helper_main(void *data)
{
    struct dbr_restore_helper *helper = data;
    dbr_thread_reset_floats();
    helper->err = dbr_depth_guard(work, helper, helper->talk->detail);
    helper->has_ended = true;
    pass(helper, CALLER);
    return NULL;
}

static int run(struct dbr_restore_helper *helper)
{
    const struct dbr_talk *t = helper->talk;
    struct dbr_thread thread = {0};
    dbr_mutex_init(&helper->lock);
    dbr_cond_init(&helper->changed);
    t->progress->helper = helper;
    int state = dbr_thread_defer_cancel(); /* the helper uses this stack */
    if (dbr_thread_start(&thread, "debros-restore", helper_main, helper) == 0) {
        for (await(helper, CALLER); !helper->has_ended; await(helper, CALLER)) {
            (void)dbr_talk_report(t, 0, helper->size);
            pass(helper, HELPER);
        }
        dbr_thread_join(thread);
    } else {
        helper->err = dbr_detail_set(t->detail, DEBROS_ENOMEM,
                                     "the thread that reads the file cannot be started");
    }
    dbr_thread_allow_cancel(state);
    t->progress->helper = NULL;
    dbr_cond_finish(&helper->changed);
    dbr_mutex_finish(&helper->lock);
    return helper->err;
}

int dbr_restore_open(struct dbr_unload **out, struct dbr_talk *t)
{
    const struct dbr_source source = {
        .path = t->backup->path, .may_go_on = may_go_on, .data = t};
    struct dbr_restore_helper helper = {.talk = t, .source = &source};
    int err = run(&helper);
    *out = helper.from;
    return err;
}

int dbr_restore_step(const struct dbr_talk *t, struct dbr_unload *from,
                     int (*step)(struct dbr_unload *from, debros_detail *detail))
{
    return run(&(struct dbr_restore_helper){.talk = t, .step = step, .from = from});
}
