/* What a group keeps from the first request of an archiver on. */
#ifndef DBR_GROUP_ARCHIVE_STATE_H
#define DBR_GROUP_ARCHIVE_STATE_H

#include "command/archive.h"
#include "group/group.h"

#define DBR_ARCHIVE_WAITING 16U

/* The steps of a request return 0 or an error for the archiver, EAGAIN to let it begin
 * again with a new read index, or this: a job is out. */
enum { DBR_ARCHIVE_GOES_ON = 1 };

struct dbr_archive_call {
    struct dbr_query_job *job; /* NULL: none */
    struct dbr_archive_request request;
    dbr_time start_at;
};

struct dbr_archive_view {
    uint64_t id;    /* 0: the place is free */
    uint64_t count; /* of its plan */
    dbr_time ends_at;
    /* It also drops the view, so the end needs no memory. NULL: it is out. */
    struct dbr_bulk_job *job;
};

struct dbr_archive {
    uint64_t archiver;
    uint64_t owner; /* its connection: sql/owners.h */
    dbr_time held_until;
    uint64_t told;       /* the highest `applied` of any leader, as far as is known */
    uint64_t unreadable; /* the disk has failed to read the log up to here */
    struct dbr_archive_view views[DBR_ARCHIVE_VIEWS];
    struct dbr_archive_call waiting[DBR_ARCHIVE_WAITING];
    size_t n_waiting;
    /* Of the request that runs. */
    struct dbr_archive_call call;
    struct dbr_archive_view *view; /* without a call: it is being dropped */
    struct dbr_log_read *read;     /* to be polled */
    bool is_bulk_due;              /* the same for the job of `view` */
    struct dbr_archive_answer answer;
    struct dbr_buf databases, homes, left, entries, pages;
    debros_detail detail;
};

/* During a move, two groups have the file. At most one of them serves it. */
static inline bool dbr_archive_serves(const struct dbr_group_config *group,
                                      const char *name)
{
    const struct dbr_access_namespace *ns =
        dbr_access_namespace(group->access, dbr_bytes_str(name));
    return name[0] == '_' ? group->id == 0 : ns == NULL || !ns->moved;
}

/* ---- entries.c: LOG ---- */

/* Fills the job for the applier. */
int dbr_archive_entries_begin(struct dbr_job_archive *out, struct dbr_group *group,
                              dbr_time now);
int dbr_archive_entries_applied(struct dbr_group *group,
                                const struct dbr_job_archive *job);
int dbr_archive_entries_read(struct dbr_group *group, const struct dbr_log_read *read);

/* ---- left.c ---- */

/* Adds the namespaces that have left the group after this entry. */
void dbr_archive_list_left(struct dbr_buf *out, const struct dbr_group *group,
                           uint64_t after);

/* ---- views.c: the other steps ---- */

/* A free place, or else the view that ends first. */
struct dbr_archive_view *dbr_archive_view_next(struct dbr_archive *a);
/* Fills the job for the applier. A place is free. */
int dbr_archive_view_begin(struct dbr_job_archive *out, struct dbr_group *group);
/* The pages that a READ can get. */
uint64_t dbr_archive_view_left(struct dbr_archive *a,
                               const struct dbr_archive_request *request);
/* END, or a READ of no more than these. */
int dbr_archive_view_use(struct dbr_archive *a, dbr_time now);
/* Sends the job of a->view. */
int dbr_archive_view_send(struct dbr_archive *a, enum dbr_bulk_job_type type);
bool dbr_archive_view_owns(const struct dbr_bulk_job *job);
/* That job is back, and is no DROP. */
int dbr_archive_view_go_on(struct dbr_archive *a, dbr_time now);
void dbr_archive_view_free(struct dbr_archive_view *view);

#endif
