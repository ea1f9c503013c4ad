/* What a group above 0 keeps of group 0, in the same tables of its own _system: its
 * namespaces with their settings and grants (for a partition those of its parent), all
 * grants for `*`, the admin keys, and its live assignments. `copied` is the `changed` of
 * this copy. So its access table is exactly as new as its data, and no request needs
 * group 0.
 *
 * The leader of the group reads both sides as sorted rows, and commits the difference. A
 * group that is not open gets no namespaces that it could serve.
 *
 * Two kinds of rows are for report.h. `kept:NAME` names a dropped or erased namespace.
 * `first:TARGET` is the lowest assignment of a group to which it has given namespaces. */
#ifndef DBR_CLUSTER_COPY_H
#define DBR_CLUSTER_COPY_H

#include "cluster/commands.h"
#include "cluster/directory.h"

#define DBR_COPY_ASSIGNMENTS_MAX 32

/* For group 0, with the group as ?1; and for the group itself. */
extern const char dbr_copy_source_query[];
extern const char dbr_copy_own_query[];

/* For group 0, with an id of its journal (access/journal.h) as ?1 and the group as ?2:
 * the assignments, and its new namespaces and changed grants since then. A grant that has
 * ended has no roles. The rows count as open only if nothing else has changed. */
extern const char dbr_copy_news_query[];

/* The rows of one of them. */
struct dbr_copy {
    const debros_result *rows; /* borrowed */
    uint64_t copied;
    uint64_t journal; /* of the news: the last id */
    bool is_open;
    struct dbr_assignment assignments[DBR_COPY_ASSIGNMENTS_MAX];
    size_t n_assignments;
};

/* False: the rows are malformed, or there is no such group. */
bool dbr_copy_read(struct dbr_copy *out, const debros_result *rows);

/* Fills the statements of the transaction that makes `own` like `source`. It fails unless
 * the group still has `own`. They point into the rows and `arena`. False: out of memory.
 */
bool dbr_copy_difference(struct dbr_sql_transaction *out, struct dbr_arena *arena,
                         uint32_t group, const struct dbr_copy *own,
                         const struct dbr_copy *source);

/* Whether the namespaces and grants of `news` are all that `own` lacks. */
bool dbr_copy_lacks_only(const struct dbr_copy *own, const struct dbr_copy *news);
/* The transaction for that case. It does not read the rows of `own`. */
bool dbr_copy_additions(struct dbr_sql_transaction *out, struct dbr_arena *arena,
                        const struct dbr_copy *own, const struct dbr_copy *news);
/* The first transaction of a group: its tables, with the empty copy 0. It begins at the
 * `feature_level` of group 0, so a namespace that moves there can do all that it did. */
void dbr_copy_found(struct dbr_commands *c, uint32_t feature_level);

#endif
