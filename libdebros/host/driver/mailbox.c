#include "driver/mailbox.h"

#include "base/alloc.h"
#include "debros.h"
#include "driver/wake.h"
#include "os/mutex.h"

struct dbr_mailbox {
    struct dbr_mutex lock;
    struct dbr_list mail; /* protected by `lock` */
    bool is_announced;    /* the same; a post has woken the loop for `mail` */
    struct dbr_wake *wake;
    void (*deliver)(void *data, struct dbr_list *mail);
    void *data;
};

/* Moves all messages of `from` to the end of `to`. */
static void splice(struct dbr_list *to, struct dbr_list *from)
{
    if (dbr_list_is_empty(from)) {
        return;
    }
    from->next->prev = to->prev;
    to->prev->next = from->next;
    from->prev->next = to;
    to->prev = from->prev;
    dbr_list_init(from);
}

bool dbr_mailbox_deliver(struct dbr_mailbox *box)
{
    struct dbr_list mail;
    dbr_list_init(&mail);
    dbr_mailbox_take(box, &mail);
    if (dbr_list_is_empty(&mail)) {
        return false;
    }
    box->deliver(box->data, &mail);
    dbr_assert(dbr_list_is_empty(&mail));
    return true;
}

static void on_wake(void *data)
{
    (void)dbr_mailbox_deliver(data);
}

int dbr_mailbox_open(struct dbr_mailbox **out, struct dbr_loop *loop,
                     void (*deliver)(void *data, struct dbr_list *mail), void *data)
{
    struct dbr_mailbox *box = dbr_calloc(1, sizeof(*box));
    if (box == NULL) {
        return DEBROS_ENOMEM;
    }
    int err = dbr_wake_open(&box->wake, loop, on_wake, box);
    if (err != 0) {
        dbr_free(box);
        return err;
    }
    dbr_mutex_init(&box->lock);
    dbr_list_init(&box->mail);
    box->deliver = deliver;
    box->data = data;
    *out = box;
    return 0;
}

void dbr_mailbox_post(struct dbr_mailbox *box, struct dbr_list *mail)
{
    dbr_mutex_lock(&box->lock);
    bool was_announced = box->is_announced;
    box->is_announced = true;
    dbr_list_push_back(&box->mail, mail);
    dbr_mutex_unlock(&box->lock);
    if (!was_announced) {
        dbr_wake_send(box->wake);
    }
}

void dbr_mailbox_put(struct dbr_mailbox *box, struct dbr_list *mail)
{
    dbr_mutex_lock(&box->lock);
    dbr_list_push_back(&box->mail, mail);
    dbr_mutex_unlock(&box->lock);
}

void dbr_mailbox_wake(struct dbr_mailbox *box)
{
    dbr_wake_send(box->wake);
}

void dbr_mailbox_take(struct dbr_mailbox *box, struct dbr_list *out)
{
    dbr_mutex_lock(&box->lock);
    splice(out, &box->mail);
    box->is_announced = false;
    dbr_mutex_unlock(&box->lock);
}

void dbr_mailbox_free(struct dbr_mailbox *box)
{
    if (box == NULL) {
        return;
    }
    dbr_assert(dbr_list_is_empty(&box->mail));
    dbr_wake_free(box->wake);
    dbr_mutex_finish(&box->lock);
    dbr_free(box);
}
