/* Messages on their way to the outbox, which keeps them until what they promise is
 * durable. */
#include "consensus/post.h"

#include "base/alloc.h"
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
    dbr_outbox_add(&c->outbox, message->server, address, after, &data);
}

/* ---- Entries ---------------------------------------------------------------- */

static struct dbr_post_cut *find_cut(struct dbr_consensus *c, uint64_t id)
{
    struct dbr_post *p = &c->post;
    if (p->term != c->view.term) {
        p->term = c->view.term;
        p->n_cuts = 0;
    }
    for (size_t i = 0; i < p->n_cuts; i++) {
        if (p->cuts[i].server == id) {
            return &p->cuts[i];
        }
    }
    return NULL;
}

static void forget(struct dbr_consensus *c, struct dbr_post_cut *cut)
{
    *cut = c->post.cuts[--c->post.n_cuts];
}

/* Entry `next` is the first one that server `id` was not sent. */
static void note_cut(struct dbr_consensus *c, uint64_t id, uint64_t next)
{
    struct dbr_post_cut *cut = find_cut(c, id);
    if (cut == NULL && c->post.n_cuts < DBR_CONFIGURATION_SERVERS_MAX) {
        cut = &c->post.cuts[c->post.n_cuts++];
    }
    if (cut != NULL) {
        *cut = (struct dbr_post_cut){.server = id, .next = next};
    }
}

/* Copies as many of the `n` entries as fit into one message, one at least. Returns how
 * many they are. */
static size_t take_entries(const struct dbr_consensus *c, struct dbr_log_entry *out,
                           uint64_t first, size_t n)
{
    size_t bytes = 0;
    size_t i = 0;
    while (i < n && i < DBR_MESSAGE_ENTRIES_MAX) {
        const struct dbr_log_entry *entry = dbr_entries_at(&c->entries, first + i);
        bytes += entry != NULL ? entry->data.len : 0;
        if (entry == NULL || (i > 0 && bytes > c->config.max_message)) {
            break;
        }
        out[i++] = *entry;
    }
    return i;
}

/* libraft goes on behind what it takes for sent. The server would refuse that: it hears
 * only that the leader is there until the rest is on its way. */
static bool is_ahead(struct dbr_consensus *c, struct dbr_message *message)
{
    struct dbr_post_cut *cut = find_cut(c, message->server);
    if (cut == NULL || message->append.prev_index < cut->next) {
        return false;
    }
    uint64_t term = dbr_consensus_term_of(c, cut->next - 1);
    if (term == 0) { /* the log has moved on: it needs a snapshot */
        forget(c, cut);
        return false;
    }
    message->append.prev_index = cut->next - 1;
    message->append.prev_term = term;
    return true;
}

void dbr_post_append(struct dbr_consensus *c, struct dbr_message *message, size_t n)
{
    struct dbr_log_entry *entries = NULL;
    n = is_ahead(c, message) ? 0 : n;
    if (n > 0) {
        uint64_t first = message->append.prev_index + 1;
        struct dbr_post_cut *cut = find_cut(c, message->server);
        entries = dbr_malloc(n * sizeof(*entries));
        if (entries == NULL) {
            return; /* as good as lost on the way */
        }
        message->append.entries = entries;
        message->append.n_entries = take_entries(c, entries, first, n);
        if (message->append.n_entries < n) {
            note_cut(c, message->server, first + message->append.n_entries);
        } else if (cut != NULL) {
            forget(c, cut);
        }
    }
    message->append.prev_sum = dbr_entries_sum(&c->entries, message->append.prev_index);
    message->append.lagging = dbr_consensus_lagging_voters(c);
    dbr_post(c, message);
    dbr_free(entries);
}

/* What was cut off is sent when libraft hears that it has not arrived. */
static void go_on(struct dbr_consensus *c, uint64_t id)
{
    struct dbr_post_cut *cut = find_cut(c, id);
    uint64_t match = dbr_step_match_index(c, id);
    if (cut == NULL || match + 1 < cut->next) {
        return;
    }
    const struct dbr_message refusal = {.type = DBR_MESSAGE_APPEND_RESULT,
                                        .server = id,
                                        .address = "",
                                        .term = c->view.term,
                                        .append_result = {match + 1, match}};
    forget(c, cut);
    dbr_step_receive(c, &refusal, false);
}

void dbr_post_result(struct dbr_consensus *c, const struct dbr_message *message)
{
    struct dbr_post_cut *cut = find_cut(c, message->server);
    if (cut != NULL && message->append_result.rejected == cut->next - 1) {
        forget(c, cut); /* the first part was lost: libraft is to see for itself */
    }
    dbr_step_receive(c, message, false);
    go_on(c, message->server);
}
