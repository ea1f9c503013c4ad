/* Metrics as bytes. A member writes them once, for its program and for its clients. The
 * bytes have the names and the help, so a client also shows the metrics of a newer
 * member. No number is a floating-point number, so the text depends on no locale.
 *
 *   metrics = text(peer id) metric*
 *   metric  = 1 type text(name) text(help) sample*
 *   sample  = 2 suffix n_labels (text(name) text(value))* decimals uvarint(number)
 *
 * A text is a uvarint with its length, and printable ASCII. Other fields have one byte.
 * The value of a sample is number / 10^decimals. */
#ifndef DBR_REQUESTS_METRICS_CODEC_H
#define DBR_REQUESTS_METRICS_CODEC_H

#include <stddef.h>
#include <stdint.h>

#include "base/arena.h"
#include "base/buf.h"
#include "debros.h"

#define DBR_METRICS_MAX         1024U
#define DBR_METRICS_SAMPLES_MAX 16384U /* of all metrics */
#define DBR_METRICS_LABELS_MAX  8U     /* of one sample */
#define DBR_METRICS_NAME_MAX    128U
#define DBR_METRICS_MICRO       6U /* `decimals` of a number of microseconds */
#define DBR_METRICS_NUMBER_SIZE 24U

enum dbr_sample_suffix {
    DBR_SAMPLE_PLAIN,
    DBR_SAMPLE_BUCKET,
    DBR_SAMPLE_SUM,
    DBR_SAMPLE_COUNT,
    DBR_SAMPLE_SUFFIXES
};

struct dbr_sample {
    enum dbr_sample_suffix suffix;
    const debros_label *labels;
    size_t n_labels;
    uint8_t decimals;
    uint64_t number;
};

/* The answer to DBR_REQUEST_METRICS. */
struct dbr_metrics {
    debros_bytes encoded; /* at the member; a client has only the other fields */
    const char *node_id;
    const debros_metric *metrics;
    size_t n_metrics;
    const char *text;
};

void dbr_metrics_write_head(struct dbr_buf *out, const char *node_id);
void dbr_metrics_write_metric(struct dbr_buf *out, enum debros_metric_type type,
                              const char *name, const char *help);
void dbr_metrics_write_sample(struct dbr_buf *out, const struct dbr_sample *sample);
/* Writes number / 10^decimals without zeroes at the end, such as "0.00025". */
const char *dbr_metrics_format(char out[DBR_METRICS_NUMBER_SIZE], uint64_t number,
                               uint8_t decimals);

/* Fills all fields but `encoded`, with memory of `arena`. Errors: EPROTO, ENOMEM. */
int dbr_metrics_decode(struct dbr_metrics *out, struct dbr_arena *arena,
                       debros_bytes bytes);

#endif
