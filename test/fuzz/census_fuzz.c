/* A report of another member, and all that is made of it. */
#include "base/check.h"
#include "cluster/recovery/census.h"
#include "cluster/recovery/census_codec.h"
#include "cluster/recovery/guard.h"
#include "fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const debros_survey *report = NULL;
    struct dbr_census census = {0};
    struct dbr_buf again = {0};
    struct dbr_arena arena;
    debros_detail why;
    dbr_arena_init(&arena, 0);
    if (dbr_census_decode(&report, &arena, dbr_bytes(data, size)) == 0) {
        const struct dbr_successor_source source = {.group = 1, .member = report->member};
        census.survey = *report;
        dbr_census_add_report(&census, report);
        int err = dbr_census_complete(&census, &arena);
        dbr_assert(err == 0);
        (void)dbr_successor_guard(&census.survey, &source, &why);
        dbr_census_encode(&again, &census.survey);
        err = dbr_census_decode(&report, &arena, dbr_bytes(again.data, again.len));
        dbr_assert(err == 0 && report->n_groups == census.survey.n_groups);
    }
    dbr_buf_finish(&again);
    dbr_census_finish(&census);
    dbr_arena_finish(&arena);
    return 0;
}
