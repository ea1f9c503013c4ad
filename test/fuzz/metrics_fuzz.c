/* The metrics that a member sends to a client: the text has exactly one line for each
 * sample, and two for each metric. */
#include "fuzz.h"
#include "requests/metrics/codec.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct dbr_arena arena = {0};
    struct dbr_metrics all;
    if (dbr_metrics_decode(&all, &arena, dbr_bytes(data, size)) == 0) {
        size_t lines = 0;
        for (const char *c = all.text; *c != '\0'; c++) {
            lines += *c == '\n';
        }
        for (const debros_metric *m = all.metrics; m < all.metrics + all.n_metrics; m++) {
            lines -= 2 + m->n_samples;
            for (size_t i = 0; i < m->n_samples; i++) {
                dbr_assert(strncmp(m->samples[i].name, m->name, strlen(m->name)) == 0);
            }
        }
        dbr_assert(lines == 0);
    }
    dbr_arena_finish(&arena);
    return 0;
}
