#include "pubsub/patterns.h"

#define FEW     8u /* comparing so many patterns takes less time than one hash */
#define KEY_MAX (DBR_NAMESPACE_MAX + 1 + DBR_TOPIC_MAX + 1 + DBR_NAMESPACE_MAX)

void dbr_patterns_init(struct dbr_patterns *patterns)
{
    patterns->all = NULL;
    dbr_list_init(&patterns->wild);
    dbr_list_init(&patterns->grouped);
}

void dbr_patterns_finish(struct dbr_patterns *patterns)
{
    struct dbr_pattern *pattern;
    struct dbr_pattern *tmp;
    HASH_ITER(hh, patterns->all, pattern, tmp)
    {
        dbr_patterns_remove(patterns, pattern);
    }
}

size_t dbr_patterns_count(const struct dbr_patterns *patterns)
{
    return HASH_COUNT(patterns->all);
}

static size_t make_key(char *key, debros_bytes ns, debros_bytes text, debros_bytes group)
{
    dbr_assert(ns.len <= DBR_NAMESPACE_MAX && text.len <= DBR_TOPIC_MAX &&
               group.len <= DBR_NAMESPACE_MAX);
    size_t len = ns.len + 1 + text.len;
    memcpy(key, ns.data, ns.len);
    key[ns.len] = ' ';
    memcpy(key + ns.len + 1, text.data, text.len);
    if (group.len > 0) {
        key[len++] = ' ';
        memcpy(key + len, group.data, group.len);
    }
    return len + group.len;
}

static struct dbr_pattern *find(const struct dbr_patterns *patterns, const char *key,
                                size_t len)
{
    struct dbr_pattern *pattern;
    HASH_FIND(hh, patterns->all, key, len, pattern);
    return pattern;
}

struct dbr_pattern *dbr_patterns_find(const struct dbr_patterns *patterns,
                                      debros_bytes ns, debros_bytes text,
                                      debros_bytes group)
{
    char key[KEY_MAX];
    if (HASH_COUNT(patterns->all) > FEW) {
        return find(patterns, key, make_key(key, ns, text, group));
    }
    struct dbr_pattern *pattern = patterns->all;
    while (pattern != NULL && !(dbr_bytes_equal(pattern->pattern, text) &&
                                dbr_bytes_equal(pattern->ns, ns) &&
                                dbr_bytes_equal(pattern->group, group))) {
        pattern = pattern->hh.next;
    }
    return pattern;
}

struct dbr_pattern *dbr_patterns_add(struct dbr_patterns *patterns, debros_bytes ns,
                                     debros_bytes text, debros_bytes group,
                                     dbr_time since)
{
    char key[KEY_MAX];
    size_t len = make_key(key, ns, text, group);
    struct dbr_pattern *pattern = find(patterns, key, len);
    if (pattern != NULL) {
        return pattern;
    }
    pattern = dbr_calloc(1, sizeof(*pattern) + len);
    if (pattern == NULL) {
        return NULL;
    }
    memcpy(pattern->key, key, len);
    pattern->ns = dbr_bytes(pattern->key, ns.len);
    pattern->pattern = dbr_bytes(pattern->key + ns.len + 1, text.len);
    pattern->group = dbr_bytes(pattern->key + len - group.len, group.len);
    pattern->since = since;
    dbr_list_init(&pattern->node);
    dbr_list_init(&pattern->users);
    HASH_ADD_KEYPTR(hh, patterns->all, pattern->key, len, pattern);
    if (!dbr_hash_added(pattern)) {
        dbr_free(pattern);
        return NULL;
    }
    if (group.len > 0) {
        dbr_list_push_back(&patterns->grouped, &pattern->node);
    } else if (dbr_topic_is_wild(text)) {
        dbr_list_push_back(&patterns->wild, &pattern->node);
    }
    return pattern;
}

void dbr_patterns_remove(struct dbr_patterns *patterns, struct dbr_pattern *pattern)
{
    HASH_DELETE(hh, patterns->all, pattern);
    dbr_list_remove(&pattern->node);
    dbr_free(pattern);
}

/* Returns the first match from `item` on. */
static struct dbr_pattern *walk(const struct dbr_list *list, const struct dbr_list *item,
                                debros_bytes ns, debros_bytes topic)
{
    for (; item != list; item = item->next) {
        struct dbr_pattern *pattern = DBR_LIST_ENTRY(item, struct dbr_pattern, node);
        if (dbr_bytes_equal(pattern->ns, ns) &&
            dbr_topic_matches(pattern->pattern, topic)) {
            return pattern;
        }
    }
    return NULL;
}

struct dbr_pattern *dbr_patterns_match(const struct dbr_patterns *patterns,
                                       debros_bytes ns, debros_bytes topic,
                                       const struct dbr_pattern *last)
{
    struct dbr_pattern *same =
        last == NULL ? dbr_patterns_find(patterns, ns, topic, dbr_bytes("", 0)) : NULL;
    if (same != NULL) {
        return same;
    }
    /* The pattern without wildcards comes first; it is not in a list. */
    bool was_wild = last != NULL && !dbr_list_is_empty(&last->node);
    return walk(&patterns->wild, was_wild ? last->node.next : patterns->wild.next, ns,
                topic);
}

bool dbr_patterns_want(const struct dbr_patterns *patterns, debros_bytes ns,
                       debros_bytes topic, dbr_time at)
{
    const struct dbr_pattern *pattern = NULL;
    while ((pattern = dbr_patterns_match(patterns, ns, topic, pattern)) != NULL) {
        if (pattern->since <= at) {
            return true;
        }
    }
    return false;
}

struct dbr_pattern *dbr_patterns_match_group(const struct dbr_patterns *patterns,
                                             debros_bytes ns, debros_bytes topic,
                                             const struct dbr_pattern *last)
{
    return walk(&patterns->grouped,
                last != NULL ? last->node.next : patterns->grouped.next, ns, topic);
}
