/* The applier tells its index and the databases. The entries up to this index come from
 * the cache of the log, or from the disk. */
#include <inttypes.h>
#include <stdio.h>

#include "base/detail.h"
#include "base/exhaustion.h"
#include "group/archive/state.h"
#include "group/internal.h"

#define READ_ENTRIES 32768U

static uint64_t oldest(const struct dbr_group *group)
{
    uint64_t first = dbr_consensus_log_span(group->consensus).first;
    return first > group->archive->unreadable ? first : group->archive->unreadable + 1;
}

int dbr_archive_entries_begin(struct dbr_job_archive *out, struct dbr_group *group,
                              dbr_time now)
{
    struct dbr_archive *a = group->archive;
    const struct dbr_archive_request *request = &a->call.request;
    uint64_t commit = dbr_consensus_log_span(group->consensus).commit;
    uint64_t applied = group->applier.applied;
    if (request->after != DBR_ARCHIVE_NOW) {
        if (request->after > commit) {
            return dbr_detail_set(&a->detail, DEBROS_ESTATE,
                                  "the archive has entry %" PRIu64 " of group %" PRIu32
                                  ", whose log ends at %" PRIu64
                                  ": if its folders are old copies, begin a new archive",
                                  request->after, group->config.id, commit);
        }
        a->told = request->after > a->told ? request->after : a->told;
    }
    dbr_consensus_archived(group->consensus,
                           request->stored < applied ? request->stored : applied, now);
    out->listed = request->after < oldest(group) - 1 ? 0 : request->listed;
    return 0;
}

static void add_lists(struct dbr_group *group, debros_bytes databases)
{
    struct dbr_archive *a = group->archive;
    struct dbr_archive_database item;
    a->answer.has_lists = true;
    while (dbr_archive_next_database(&item, &databases)) {
        item.group = group->config.id;
        if (dbr_archive_serves(&group->config, item.name)) {
            dbr_archive_add_database(&a->databases, &item);
        }
    }
    for (const struct dbr_access_namespace *ns = group->config.access->namespaces;
         ns != NULL && group->config.id == 0; ns = ns->hh.next) {
        if (ns->created != 0 || ns->dropped != 0) {
            item =
                (struct dbr_archive_database){.group = ns->created != 0 ? ns->group : 0};
            (void)snprintf(item.name, sizeof(item.name), "%s", ns->name);
            dbr_archive_add_database(&a->homes, &item);
        }
    }
}

static bool wants_more(const struct dbr_archive *a)
{
    return a->answer.last < a->answer.applied && a->entries.len < DBR_ARCHIVE_LOG_BYTES;
}

static void add_entry(struct dbr_archive *a, const struct dbr_log_entry *entry)
{
    a->answer.last++;
    if (entry->type == DBR_ENTRY_COMMAND) {
        dbr_archive_add_entry(&a->entries, a->answer.last, entry->data);
    }
}

static uint64_t lower(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static int add_entries(struct dbr_group *group)
{
    struct dbr_archive *a = group->archive;
    uint64_t cached = dbr_consensus_log_span(group->consensus).first_cached;
    while (wants_more(a) && a->answer.last + 1 >= cached) {
        const struct dbr_log_entry *entry =
            dbr_consensus_entry(group->consensus, a->answer.last + 1);
        if (entry == NULL) {
            return DEBROS_EAGAIN;
        }
        add_entry(a, entry);
    }
    if (!wants_more(a) || a->entries.failed) {
        return 0;
    }
    a->read = dbr_calloc(1, sizeof(*a->read));
    if (a->read == NULL) {
        return DEBROS_ENOMEM;
    }
    uint64_t last = lower(a->answer.applied, a->answer.last + READ_ENTRIES);
    a->read->group = group->config.id;
    a->read->range =
        (struct dbr_log_range){.first = a->answer.last + 1,
                               .last = lower(last, cached - 1),
                               .max_bytes = DBR_ARCHIVE_LOG_BYTES - a->entries.len,
                               .is_for_archive = true};
    return DBR_ARCHIVE_GOES_ON;
}

int dbr_archive_entries_applied(struct dbr_group *group,
                                const struct dbr_job_archive *job)
{
    struct dbr_archive *a = group->archive;
    uint64_t after = lower(a->call.request.after, a->answer.applied);
    uint64_t lost = lower(oldest(group) - 1, a->answer.applied);
    if (job->databases.len > 0) {
        add_lists(group, dbr_bytes(job->databases.data, job->databases.len));
    } else if (lost > after) {
        return DEBROS_EAGAIN; /* the log was cut meanwhile */
    }
    dbr_archive_list_left(&a->left, group, after);
    a->answer.last = lost > after ? lost : after;
    a->answer.first = a->answer.last + 1;
    return add_entries(group);
}

/* The databases have these entries, so damage is no reason to stop the node. */
int dbr_archive_entries_read(struct dbr_group *group, const struct dbr_log_read *read)
{
    struct dbr_archive *a = group->archive;
    if (read->status != 0 && read->status != DEBROS_ENOTFOUND &&
        !dbr_is_exhaustion(read->status)) {
        dbr_log(group->config.logger, DEBROS_LOG_ERROR, "archive",
                "%s: check this disk; the archive gets pages instead", read->detail.text);
        a->unreadable = read->range.last;
    }
    if (read->status != 0) {
        return DEBROS_EAGAIN;
    }
    for (size_t i = 0; i < read->n_entries && wants_more(a); i++) {
        add_entry(a, &read->entries[i]);
    }
    return add_entries(group);
}
