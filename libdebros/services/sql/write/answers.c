#include "sql/write/answers.h"

#include "base/alloc.h"
#include "base/buf.h"
#include "base/hash.h"
#include "command/codec/reply.h"

struct answer {
    struct dbr_list in_all;
    struct dbr_list in_client;
    struct dbr_list in_namespace;
    struct dbr_pool_holder *holder;
    struct dbr_answers_client *client;
    uint64_t seq;
    dbr_time at;
    size_t len;
    uint8_t frame[]; /* with the reply */
};

struct dbr_answers_client {
    UT_hash_handle hh;
    uint8_t id[DBR_SQL_CLIENT_SIZE];
    struct dbr_list answers; /* the oldest first */
    size_t size;
};

void dbr_answers_init(struct dbr_answers *answers)
{
    *answers = (struct dbr_answers){
        .pool = {.kind = DBR_POOL_ANSWERS, .size = DBR_ANSWERS_SIZE}};
    dbr_list_init(&answers->all);
}

static size_t size_of(const struct answer *answer)
{
    return sizeof(*answer) + answer->len;
}

static struct answer *first_of(const struct dbr_answers_client *client)
{
    return dbr_list_is_empty(&client->answers)
               ? NULL
               : DBR_LIST_ENTRY(client->answers.next, struct answer, in_client);
}

/* The client goes with its last answer. */
static void drop(struct dbr_answers *answers, struct answer *answer)
{
    struct dbr_answers_client *client = answer->client;
    dbr_list_remove(&answer->in_namespace);
    dbr_pool_remove(&answers->pool, answer->holder, size_of(answer));
    client->size -= size_of(answer);
    dbr_list_remove(&answer->in_all);
    dbr_list_remove(&answer->in_client);
    dbr_free(answer);
    if (dbr_list_is_empty(&client->answers)) {
        HASH_DELETE(hh, answers->clients, client);
        dbr_free(client);
    }
}

static struct answer *oldest(const struct dbr_answers *answers)
{
    return dbr_list_is_empty(&answers->all)
               ? NULL
               : DBR_LIST_ENTRY(answers->all.next, struct answer, in_all);
}

void dbr_answers_finish(struct dbr_answers *answers)
{
    while (!dbr_list_is_empty(&answers->all)) {
        drop(answers, oldest(answers));
    }
    dbr_pool_finish(&answers->pool);
}

static struct dbr_answers_client *find_client(const struct dbr_answers *answers,
                                              const uint8_t *id)
{
    struct dbr_answers_client *client;
    HASH_FIND(hh, answers->clients, id, DBR_SQL_CLIENT_SIZE, client);
    return client;
}

static const struct answer *find(const struct dbr_answers *answers,
                                 const struct dbr_sql_key *key)
{
    const struct dbr_answers_client *client = find_client(answers, key->client);
    const struct dbr_list *item = client == NULL ? NULL : client->answers.next;
    for (; client != NULL && item != &client->answers; item = item->next) {
        const struct answer *answer = DBR_LIST_ENTRY(item, struct answer, in_client);
        if (answer->seq == key->seq) {
            return answer;
        }
    }
    return NULL;
}

static struct dbr_answers_client *get_client(struct dbr_answers *answers,
                                             const uint8_t *id)
{
    struct dbr_answers_client *client = find_client(answers, id);
    if (client != NULL || (client = dbr_calloc(1, sizeof(*client))) == NULL) {
        return client;
    }
    memcpy(client->id, id, sizeof(client->id));
    dbr_list_init(&client->answers);
    HASH_ADD(hh, answers->clients, id, sizeof(client->id), client);
    if (!dbr_hash_added(client)) {
        dbr_free(client);
        return NULL;
    }
    return client;
}

static void make_room(struct dbr_answers *answers, const uint8_t *client, size_t size,
                      dbr_time now)
{
    struct answer *answer;
    struct dbr_answers_client *own;
    while ((own = find_client(answers, client)) != NULL &&
           own->size + size > DBR_ANSWERS_CLIENT_SIZE) {
        drop(answers, first_of(own));
    }
    while ((answer = oldest(answers)) != NULL &&
           dbr_time_add(answer->at, DBR_ANSWERS_MS) <= now) {
        drop(answers, answer);
    }
}

/* Counts `size` bytes for `ns`. NULL: they do not fit, or there is no memory. */
static struct dbr_pool_holder *take_share(struct dbr_answers *answers, const char *ns,
                                          size_t size)
{
    struct dbr_pool *pool = &answers->pool;
    struct dbr_pool_holder *holder = dbr_pool_add(pool, dbr_bytes_str(ns), size);
    while (holder != NULL &&
           !dbr_pool_allows(holder->held - 1, pool->used - 1, pool->size)) {
        if (dbr_list_is_empty(&holder->items)) {
            dbr_pool_remove(pool, holder, size);
            return NULL;
        }
        drop(answers, DBR_LIST_ENTRY(holder->items.next, struct answer, in_namespace));
    }
    return holder;
}

/* NULL: it is too large, or there is no memory. */
static struct answer *encode(const struct dbr_sql_reply *reply)
{
    struct dbr_buf frame = {0};
    struct answer *answer = NULL;
    if (dbr_sql_reply_size(reply) < DBR_ANSWERS_CLIENT_SIZE - sizeof(*answer)) {
        dbr_sql_reply_encode(&frame, 0, reply);
        answer = frame.failed ? NULL : dbr_malloc(sizeof(*answer) + frame.len);
    }
    if (answer != NULL) {
        *answer = (struct answer){.len = frame.len};
        memcpy(answer->frame, frame.data, frame.len);
    }
    dbr_buf_finish(&frame);
    return answer;
}

void dbr_answers_keep(struct dbr_answers *answers, const struct dbr_sql_key *key,
                      const char *ns, const struct dbr_sql_reply *reply, dbr_time now)
{
    struct answer *answer = find(answers, key) == NULL ? encode(reply) : NULL;
    if (answer == NULL) {
        return;
    }
    make_room(answers, key->client, size_of(answer), now);
    answer->holder = take_share(answers, ns, size_of(answer));
    answer->client = answer->holder != NULL ? get_client(answers, key->client) : NULL;
    if (answer->client == NULL) {
        dbr_pool_remove(&answers->pool, answer->holder, size_of(answer));
        dbr_free(answer);
        return;
    }
    answer->seq = key->seq;
    answer->at = now;
    answer->client->size += size_of(answer);
    dbr_list_push_back(&answer->holder->items, &answer->in_namespace);
    dbr_list_push_back(&answers->all, &answer->in_all);
    dbr_list_push_back(&answer->client->answers, &answer->in_client);
}

void dbr_answers_confirm(struct dbr_answers *answers, const uint8_t *client, uint64_t seq)
{
    struct dbr_answers_client *of;
    while ((of = find_client(answers, client)) != NULL && first_of(of)->seq < seq) {
        drop(answers, first_of(of));
    }
}

struct dbr_sql_reply *dbr_answers_find(const struct dbr_answers *answers,
                                       const struct dbr_sql_key *key)
{
    const struct answer *answer = find(answers, key);
    struct dbr_sql_reply *reply = NULL;
    uint64_t id;
    if (answer != NULL) {
        (void)dbr_sql_reply_decode(&reply, &id, dbr_bytes(answer->frame, answer->len));
    }
    return reply;
}
