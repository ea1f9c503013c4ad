/* A set of patterns, each with a namespace, that finds the patterns which match a topic:
 * with one hash lookup for the topic itself, and a loop over the patterns with `*` and
 * `>`. Patterns of queue groups are looked up separately. */
#ifndef DBR_PUBSUB_PATTERNS_H
#define DBR_PUBSUB_PATTERNS_H

#include "base/clock.h"
#include "base/hash.h"
#include "base/list.h"
#include "pubsub/topic.h"

struct dbr_pool_holder;

struct dbr_pattern {
    UT_hash_handle hh;     /* by key */
    struct dbr_list node;  /* of the patterns with `*` or `>`, or of those with a group */
    struct dbr_list users; /* for the owner of the set */
    uint32_t refs;         /* for the owner of the set */
    uint32_t turn;         /* for the owner of the set: selects the next receiver of a
                              group */
    uint32_t hub_turn;     /* the same for the next hub */
    dbr_time since;        /* for the owner of the set: the time of the subscription */
    dbr_time told_since;   /* the earliest time that peers were told for it */
    bool has_margin;       /* a stream has ended soon after `since` */
    struct dbr_pool_holder *slot; /* for the owner of the set */
    debros_bytes ns;       /* these three point into `key` */
    debros_bytes pattern;
    debros_bytes group; /* empty: no queue group */
    char key[]; /* namespace, space, pattern; with a group also space, group */
};

struct dbr_patterns {
    struct dbr_pattern *all;
    struct dbr_list wild;
    struct dbr_list grouped;
};

void dbr_patterns_init(struct dbr_patterns *patterns);
void dbr_patterns_finish(struct dbr_patterns *patterns);
size_t dbr_patterns_count(const struct dbr_patterns *patterns);
struct dbr_pattern *dbr_patterns_find(const struct dbr_patterns *patterns,
                                      debros_bytes ns, debros_bytes pattern,
                                      debros_bytes group);
/* Finds or adds a pattern. NULL: out of memory. The caller has checked all texts. */
struct dbr_pattern *dbr_patterns_add(struct dbr_patterns *patterns, debros_bytes ns,
                                     debros_bytes pattern, debros_bytes group,
                                     dbr_time since);
void dbr_patterns_remove(struct dbr_patterns *patterns, struct dbr_pattern *pattern);

/* Returns the first pattern without a group that matches `topic`, or the next one after
 * `last`; NULL: there is no other. The set must not change between the calls. */
struct dbr_pattern *dbr_patterns_match(const struct dbr_patterns *patterns,
                                       debros_bytes ns, debros_bytes topic,
                                       const struct dbr_pattern *last);
/* Whether a matching pattern has been there since that time. */
bool dbr_patterns_want(const struct dbr_patterns *patterns, debros_bytes ns,
                       debros_bytes topic, dbr_time at);
/* The same for patterns with a group. */
struct dbr_pattern *dbr_patterns_match_group(const struct dbr_patterns *patterns,
                                             debros_bytes ns, debros_bytes topic,
                                             const struct dbr_pattern *last);

#endif
