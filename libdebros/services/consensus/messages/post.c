#include "consensus/messages/post.h"

#include "base/failpoint.h"
#include "consensus/internal.h"

static const char *address_of(const struct dbr_consensus *c, uint64_t id)
{
    const struct dbr_server *server =
        dbr_configuration_find(dbr_history_newest(&c->members), id);
    return server != NULL ? server->address : NULL;
}

void dbr_post(struct dbr_consensus *c, const struct dbr_message *message)
{
    DBR_FAILPOINT("consensus.post.message");
    const char *address =
        message->address != NULL ? message->address : address_of(c, message->server);
    struct dbr_buf data = {0};
    if (c->failed != 0 || address == NULL || message->server == 0 ||
        message->server == c->config.id) {
        return; /* a machine that fails may lack the op that this one waits for */
    }
    if (dbr_message_encode(&data, message, c->address) != 0) {
        dbr_buf_finish(&data); /* as good as lost on the way */
        return;
    }
    uint64_t after = c->config.bare ? 0 : c->log.last_meta_seq;
    struct dbr_outbox_message *posted =
        dbr_outbox_add(&c->outbox, message->server, address, after, &data);
    if (posted != NULL && message->type == DBR_MESSAGE_READ_PROBE) {
        const struct dbr_follower *f = dbr_follower_of(c, message->server);
        posted->may_overtake = f != NULL && f->takes_pulses;
    }
}
