#include "command/reason.h"

#include <string.h>

#include "base/check.h"
#include "command/streams.h"
#include "debros.h"

#define SQLITE_CONSTRAINT 19 /* sqlite3.h is for the databases alone */

static const struct {
    int status;
    int reason;
    const char *text;
} texts[] = {
    {DEBROS_ESQL, SQLITE_CONSTRAINT, " constraint failed"},
    /* The SQLite of an old member has met the name of a command. */
    {DEBROS_ESQL, DEBROS_REASON_OLD_VERSION, ": near \"@"},
    {DEBROS_EINVAL, DEBROS_REASON_STATEMENT_WRITES, "this statement writes"},
    {DEBROS_ENOTFOUND, DEBROS_REASON_NO_SUCH_NAMESPACE, "there is no namespace "},
    {DEBROS_ENOSPC, DEBROS_REASON_DISK_FULL, "the disk of the member "},
    {DEBROS_ENOSPC, DEBROS_REASON_DATABASE_FULL, "the database of the namespace "},
    {DEBROS_ELIMIT, DEBROS_REASON_TRANSACTION_TOO_LARGE, "the transaction is larger"},
    {DEBROS_ECONFLICT, DEBROS_REASON_STALE_RECEIPT, DBR_STREAM_STALE},
    {DEBROS_ECONFLICT, DEBROS_REASON_STALE_RECEIPT, DBR_RECEIPT_MALFORMED},
    {DEBROS_ENOTFOUND, DEBROS_REASON_NO_SUCH_STREAM, DBR_STREAM_NO_STREAM},
    {DEBROS_ENOTFOUND, DEBROS_REASON_NO_SUCH_CONSUMER, DBR_STREAM_NO_CONSUMER},
    {DEBROS_EINVAL, DEBROS_REASON_CANNOT_CAPTURE, DBR_STREAM_NO_CAPTURE},
    {DEBROS_EEXISTS, DEBROS_REASON_NAME_IN_USE, DBR_STREAM_NAME_IN_USE},
};

int dbr_sql_reason_of_text(int status, const char *detail)
{
    for (size_t i = 0; i < DBR_COUNT(texts); i++) {
        if (texts[i].status == status && strstr(detail, texts[i].text) != NULL) {
            return texts[i].reason;
        }
    }
    return 0;
}

const char *dbr_sql_detail_message(const char *text)
{
    static const char start[] = "statement ";
    if (strncmp(text, start, sizeof(start) - 1) != 0) {
        return text;
    }
    const char *number = text + sizeof(start) - 1;
    const char *end = number + strspn(number, "0123456789");
    return end != number && end[0] == ':' && end[1] == ' ' ? end + 2 : text;
}
