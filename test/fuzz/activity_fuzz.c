/* Lists of running requests, their ids, and the SQL that they show. */
#include <string.h>

#include "base/check.h"
#include "command/redact.h"
#include "frame/request.h"
#include "fuzz.h"
#include "requests/activity_requests.h"

static void check_redacted(debros_bytes sql)
{
    struct dbr_redacted out = {0};
    uint64_t id = 0;
    dbr_redact(&out, sql);
    dbr_redact(&out, sql);
    dbr_assert(out.len <= DBR_REDACT_MAX && strlen(out.text) == out.len);
    for (size_t i = 0; i < out.len; i++) {
        dbr_assert((uint8_t)out.text[i] >= ' ');
    }
    (void)dbr_activity_id_parse(&id, out.text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    debros_bytes bytes = dbr_bytes(data, size);
    struct dbr_request request = {0};
    struct dbr_activities list;
    struct dbr_reader in;
    check_redacted(bytes);
    (void)dbr_activity_request_read_arguments(&request, bytes);
    if (dbr_activity_request_read_result(&request, bytes, NULL) == 0) {
        struct dbr_buf again = {0};
        dbr_activities_order_running(&request.activity->list);
        dbr_activities_order_slow(&request.activity->list);
        dbr_activities_encode(&again, &request.activity->list);
        dbr_reader_init(&in, dbr_bytes(again.data, again.len));
        dbr_assert(dbr_activities_decode(&list, &request.arena, &in) == 0 &&
                   list.n == request.activity->list.n);
        dbr_buf_finish(&again);
    }
    dbr_arena_finish(&request.arena);
    return 0;
}
