#include "sql/route/archiver.h"

#include "base/detail.h"
#include "command/archive.h"
#include "sql/internal.h"

bool dbr_archiver_is_request(const char *ns, const debros_statement *statement)
{
    return strcmp(ns, DBR_SQL_SYSTEM_NAMESPACE) == 0 &&
           dbr_command_is(statement, DBR_CMD_ARCHIVE);
}

int dbr_archiver_check(const struct dbr_access *access, const struct dbr_caller *caller,
                       debros_detail *why)
{
    return dbr_access_check(access, caller, DBR_RIGHT_ADMIN,
                            dbr_bytes_str(DBR_ALL_NAMESPACES), "the archive", why);
}

int dbr_archiver_admit(struct dbr_sql_read *read, const struct dbr_router *router,
                       const struct dbr_caller *from, debros_detail *why)
{
    const struct dbr_sql *first = dbr_siblings_first(router);
    const struct dbr_access *access = first->config.access;
    struct dbr_archive_request request;
    int err = 0;
    if (dbr_command_check(&read->statement, &err) != NULL ||
        !dbr_archive_request_decode(&request, read->statement.params->as.bytes)) {
        return dbr_detail_set(why, DEBROS_EINVAL,
                              "the request of the archiver is malformed");
    }
    bool is_client = dbr_sql_is_client(first);
    *read = (struct dbr_sql_read){.ns = DBR_SQL_SYSTEM_NAMESPACE,
                                  .statement = read->statement,
                                  .caller = read->caller,
                                  .owner = read->owner,
                                  .group = is_client ? 0 : request.group};
    if (is_client || from->kind == DBR_CALLER_MEMBER) {
        return 0;
    }
    return access->is_current
               ? dbr_archiver_check(access, from, why)
               : dbr_detail_set(why, DEBROS_EBUSY,
                                "this member has not read the roles yet: try again");
}

void dbr_archiver_explain(struct dbr_sql_reply *reply)
{
    bool refuses_system =
        reply->status == DEBROS_EACCES && reply->reason == 0 && reply->by.len > 0;
    if (refuses_system || reply->status == DEBROS_ESQL) {
        (void)dbr_sql_reply_fail(reply, DEBROS_ESTATE, DBR_ARCHIVE_TOO_OLD);
        reply->reason = DEBROS_REASON_OLD_VERSION;
    }
}
