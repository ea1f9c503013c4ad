#include "pubsub/sequences.h"

#define KEY_MAX (sizeof(uint64_t) + DBR_NAMESPACE_MAX + 1 + DBR_TOPIC_MAX)

void dbr_sequences_init(struct dbr_sequences *sequences, size_t max)
{
    sequences->all = NULL;
    sequences->max = max;
    dbr_list_init(&sequences->oldest);
}

static void drop(struct dbr_sequences *sequences, struct dbr_sequence *sequence)
{
    HASH_DELETE(hh, sequences->all, sequence);
    dbr_list_remove(&sequence->node);
    dbr_free(sequence);
}

void dbr_sequences_finish(struct dbr_sequences *sequences)
{
    struct dbr_sequence *sequence;
    struct dbr_sequence *tmp;
    HASH_ITER(hh, sequences->all, sequence, tmp)
    {
        drop(sequences, sequence);
    }
}

bool dbr_sequences_is_full(const struct dbr_sequences *sequences)
{
    return HASH_COUNT(sequences->all) >= sequences->max;
}

static size_t make_key(uint8_t key[KEY_MAX], uint64_t session, debros_bytes ns,
                       debros_bytes topic)
{
    dbr_assert(ns.len <= DBR_NAMESPACE_MAX && topic.len <= DBR_TOPIC_MAX);
    uint8_t *to = key;
    memcpy(to, &session, sizeof(session));
    to += sizeof(session);
    memcpy(to, ns.data, ns.len);
    to += ns.len;
    *to++ = ' ';
    memcpy(to, topic.data, topic.len);
    return (size_t)(to - key) + topic.len;
}

static bool has_key(const struct dbr_sequence *sequence, uint64_t session,
                    debros_bytes ns, debros_bytes topic)
{
    const uint8_t *text = sequence->key + sizeof(session);
    return sequence->key_len == sizeof(session) + ns.len + 1 + topic.len &&
           dbr_sequence_session(sequence) == session && text[ns.len] == ' ' &&
           dbr_bytes_equal(dbr_bytes(text, ns.len), ns) &&
           dbr_bytes_equal(dbr_bytes(text + ns.len + 1, topic.len), topic);
}

struct dbr_sequence *dbr_sequences_find(const struct dbr_sequences *sequences,
                                        uint64_t session, debros_bytes ns,
                                        debros_bytes topic)
{
    struct dbr_sequence *sequence;
    uint8_t key[KEY_MAX];
    /* Usually it is one of those that the last message used. */
    const struct dbr_list *item = sequences->oldest.prev;
    for (int i = 0; i < 2 && item != &sequences->oldest; i++, item = item->prev) {
        sequence = DBR_LIST_ENTRY(item, struct dbr_sequence, node);
        if (has_key(sequence, session, ns, topic)) {
            return sequence;
        }
    }
    size_t len = make_key(key, session, ns, topic);
    HASH_FIND(hh, sequences->all, key, len, sequence);
    return sequence;
}

const struct dbr_sequence *dbr_sequences_since(const struct dbr_sequences *sequences,
                                               const struct dbr_sequence *last,
                                               dbr_time since)
{
    const struct dbr_list *item = last != NULL ? last->node.prev : sequences->oldest.prev;
    for (; item != &sequences->oldest; item = item->prev) {
        const struct dbr_sequence *sequence =
            DBR_LIST_ENTRY(item, struct dbr_sequence, node);
        if (sequence->used_at != 0) {
            return sequence->used_at >= since ? sequence : NULL;
        }
    }
    return NULL;
}

static struct dbr_sequence *add(struct dbr_sequences *sequences, const uint8_t *key,
                                size_t len)
{
    struct dbr_sequence *sequence = dbr_calloc(1, sizeof(*sequence) + len);
    if (sequence == NULL) {
        return NULL;
    }
    if (dbr_sequences_is_full(sequences)) {
        drop(sequences,
             DBR_LIST_ENTRY(sequences->oldest.next, struct dbr_sequence, node));
    }
    dbr_list_init(&sequence->node);
    memcpy(sequence->key, key, len);
    sequence->key_len = (uint16_t)len;
    HASH_ADD_KEYPTR(hh, sequences->all, sequence->key, len, sequence);
    if (!dbr_hash_added(sequence)) {
        dbr_free(sequence);
        return NULL;
    }
    return sequence;
}

struct dbr_sequence *dbr_sequences_take(struct dbr_sequences *sequences, uint64_t session,
                                        debros_bytes ns, debros_bytes topic)
{
    uint8_t key[KEY_MAX];
    struct dbr_sequence *sequence = dbr_sequences_find(sequences, session, ns, topic);
    if (sequence == NULL) {
        sequence = add(sequences, key, make_key(key, session, ns, topic));
    }
    if (sequence != NULL) {
        dbr_list_remove(&sequence->node);
        dbr_list_push_back(&sequences->oldest, &sequence->node);
    }
    return sequence;
}

int dbr_sequences_set(struct dbr_sequences *sequences, uint64_t session, debros_bytes ns,
                      debros_bytes topic, uint64_t place, uint64_t turn)
{
    struct dbr_sequence *sequence = dbr_sequences_take(sequences, session, ns, topic);
    if (sequence == NULL) {
        return DEBROS_ENOMEM;
    }
    sequence->place = place;
    sequence->turn = turn;
    return 0;
}

/* ---- Keys ------------------------------------------------------------------------- */

uint64_t dbr_sequence_session(const struct dbr_sequence *sequence)
{
    uint64_t session;
    memcpy(&session, sequence->key, sizeof(session));
    return session;
}

/* A namespace contains no space. */
debros_bytes dbr_sequence_ns(const struct dbr_sequence *sequence)
{
    const uint8_t *ns = sequence->key + sizeof(uint64_t);
    const uint8_t *end = memchr(ns, ' ', sequence->key_len - sizeof(uint64_t));
    return dbr_bytes(ns, (size_t)(end - ns));
}

debros_bytes dbr_sequence_topic(const struct dbr_sequence *sequence)
{
    debros_bytes ns = dbr_sequence_ns(sequence);
    const uint8_t *topic = ns.data + ns.len + 1;
    return dbr_bytes(topic, (size_t)(sequence->key + sequence->key_len - topic));
}
