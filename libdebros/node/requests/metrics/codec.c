#include "requests/metrics/codec.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/bytes.h"
#include "base/check.h"
#include "base/reader.h"

#define DECIMALS_MAX 9U

enum { TAG_METRIC = 1, TAG_SAMPLE };

/* ---- Writing --------------------------------------------------------------------- */

static void write_text(struct dbr_buf *out, const char *text)
{
    dbr_buf_uvarint(out, strlen(text));
    dbr_buf_str(out, text);
}

void dbr_metrics_write_head(struct dbr_buf *out, const char *node_id)
{
    write_text(out, node_id);
}

void dbr_metrics_write_metric(struct dbr_buf *out, enum debros_metric_type type,
                              const char *name, const char *help)
{
    dbr_buf_u8(out, TAG_METRIC);
    dbr_buf_u8(out, (uint8_t)type);
    write_text(out, name);
    write_text(out, help);
}

void dbr_metrics_write_sample(struct dbr_buf *out, const struct dbr_sample *sample)
{
    dbr_assert(sample->n_labels <= DBR_METRICS_LABELS_MAX);
    dbr_buf_u8(out, TAG_SAMPLE);
    dbr_buf_u8(out, (uint8_t)sample->suffix);
    dbr_buf_u8(out, (uint8_t)sample->n_labels);
    for (size_t i = 0; i < sample->n_labels; i++) {
        write_text(out, sample->labels[i].name);
        write_text(out, sample->labels[i].value);
    }
    dbr_buf_u8(out, sample->decimals);
    dbr_buf_uvarint(out, sample->number & INT64_MAX); /* a uvarint has 63 bits */
}

static uint64_t power_of_ten(uint8_t decimals)
{
    uint64_t power = 1;
    dbr_assert(decimals <= DECIMALS_MAX);
    for (uint8_t i = 0; i < decimals; i++) {
        power *= 10;
    }
    return power;
}

const char *dbr_metrics_format(char out[DBR_METRICS_NUMBER_SIZE], uint64_t number,
                               uint8_t decimals)
{
    for (; decimals > 0 && number % 10 == 0; decimals--) {
        number /= 10;
    }
    uint64_t unit = power_of_ten(decimals);
    int len = snprintf(out, DBR_METRICS_NUMBER_SIZE, "%" PRIu64, number / unit);
    if (decimals > 0) {
        out[len++] = '.';
    }
    for (unit /= 10; unit > 0; unit /= 10) {
        out[len++] = (char)('0' + number / unit % 10);
    }
    out[len] = '\0';
    return out;
}

/* ---- Reading --------------------------------------------------------------------- */

struct decoder {
    struct dbr_reader reader;
    struct dbr_arena *arena;
    bool has_failed;        /* out of memory */
    struct dbr_buf metrics; /* debros_metric */
    struct dbr_buf samples; /* debros_sample, of all metrics */
    struct dbr_buf text;
    debros_metric *last; /* in `metrics`; NULL: there is none yet */
};

/* "" after an error. */
static const char *read_text(struct decoder *d)
{
    debros_bytes text = dbr_reader_bytes(&d->reader, dbr_reader_uvarint(&d->reader));
    for (size_t i = 0; i < text.len; i++) {
        if (text.data[i] < ' ' || text.data[i] > '~') {
            dbr_reader_fail(&d->reader);
        }
    }
    if (d->reader.bad || text.len == 0) {
        return "";
    }
    const char *copy = dbr_arena_strndup(d->arena, (const char *)text.data, text.len);
    d->has_failed = d->has_failed || copy == NULL;
    return copy != NULL ? copy : "";
}

static const char *read_name(struct decoder *d)
{
    const char *name = read_text(d);
    size_t len = strspn(name, "_abcdefghijklmnopqrstuvwxyz0123456789");
    if (len == 0 || len > DBR_METRICS_NAME_MAX || name[len] != '\0' || name[0] <= '9') {
        dbr_reader_fail(&d->reader);
    }
    return name;
}

static void print_escaped(struct dbr_buf *out, const char *text, const char *special)
{
    while (*text != '\0') {
        size_t plain = strcspn(text, special);
        dbr_buf_add(out, text, plain);
        text += plain;
        if (*text != '\0') {
            dbr_buf_u8(out, '\\');
            dbr_buf_u8(out, (uint8_t)*text++);
        }
    }
}

static void read_metric(struct decoder *d)
{
    static const char *const types[] = {[DEBROS_METRIC_GAUGE] = "gauge",
                                        [DEBROS_METRIC_COUNTER] = "counter",
                                        [DEBROS_METRIC_HISTOGRAM] = "histogram"};
    uint8_t type = dbr_reader_u8(&d->reader);
    const char *name = read_name(d);
    const char *help = read_text(d);
    if (type >= DBR_COUNT(types) ||
        d->metrics.len >= DBR_METRICS_MAX * sizeof(debros_metric)) {
        dbr_reader_fail(&d->reader);
        return;
    }
    d->last = (void *)dbr_buf_extend(&d->metrics, sizeof(*d->last));
    if (d->last == NULL) {
        d->has_failed = true;
        return;
    }
    *d->last = (debros_metric){
        .name = name, .help = help, .type = (enum debros_metric_type)type};
    dbr_buf_printf(&d->text, "# HELP %s ", name);
    print_escaped(&d->text, help, "\\");
    dbr_buf_printf(&d->text, "\n# TYPE %s %s\n", name, types[type]);
}

static void print_sample(struct dbr_buf *out, const debros_sample *sample,
                         const char *value)
{
    dbr_buf_str(out, sample->name);
    for (size_t i = 0; i < sample->n_labels; i++) {
        dbr_buf_printf(out, "%c%s=\"", i == 0 ? '{' : ',', sample->labels[i].name);
        print_escaped(out, sample->labels[i].value, "\\\"");
        dbr_buf_u8(out, '"');
    }
    dbr_buf_printf(out, "%s %s\n", sample->n_labels > 0 ? "}" : "", value);
}

static void read_sample(struct decoder *d)
{
    static const char *const suffixes[DBR_SAMPLE_SUFFIXES] = {"", "_bucket", "_sum",
                                                              "_count"};
    debros_label labels[DBR_METRICS_LABELS_MAX];
    char name[DBR_METRICS_NAME_MAX + sizeof("_bucket")];
    char value[DBR_METRICS_NUMBER_SIZE];
    uint8_t suffix = dbr_reader_u8(&d->reader);
    uint8_t n_labels = dbr_reader_u8(&d->reader);
    for (size_t i = 0; i < n_labels && i < DBR_COUNT(labels); i++) {
        labels[i].name = read_name(d);
        labels[i].value = read_text(d);
    }
    uint8_t decimals = dbr_reader_u8(&d->reader);
    uint64_t number = dbr_reader_uvarint(&d->reader);
    if (d->last == NULL || suffix >= DBR_SAMPLE_SUFFIXES ||
        n_labels > DBR_COUNT(labels) || decimals > DECIMALS_MAX ||
        d->samples.len >= DBR_METRICS_SAMPLES_MAX * sizeof(debros_sample)) {
        dbr_reader_fail(&d->reader);
        return;
    }
    (void)snprintf(name, sizeof(name), "%s%s", d->last->name, suffixes[suffix]);
    debros_sample sample = {
        .name = dbr_arena_strdup(d->arena, name),
        .labels = n_labels > 0
                      ? dbr_arena_memdup(d->arena, labels, n_labels * sizeof(*labels))
                      : NULL,
        .n_labels = n_labels,
        .value = (double)number / (double)power_of_ten(decimals)};
    if (sample.name == NULL || (n_labels > 0 && sample.labels == NULL)) {
        d->has_failed = true;
        return;
    }
    dbr_buf_add(&d->samples, &sample, sizeof(sample));
    d->last->n_samples++;
    print_sample(&d->text, &sample, dbr_metrics_format(value, number, decimals));
}

/* Moves the content of `buf` into the arena, with a NUL behind it. NULL: out of memory.
 */
static void *keep(struct dbr_arena *arena, struct dbr_buf *buf)
{
    dbr_buf_u8(buf, 0);
    void *copy = buf->failed ? NULL : dbr_arena_memdup(arena, buf->data, buf->len);
    dbr_buf_finish(buf);
    return copy;
}

int dbr_metrics_decode(struct dbr_metrics *out, struct dbr_arena *arena,
                       debros_bytes bytes)
{
    struct decoder d = {.arena = arena};
    dbr_reader_init(&d.reader, bytes);
    const char *node_id = read_text(&d);
    while (!d.reader.bad && !d.has_failed && dbr_reader_left(&d.reader) > 0) {
        uint8_t tag = dbr_reader_u8(&d.reader);
        if (tag == TAG_METRIC) {
            read_metric(&d);
        } else if (tag == TAG_SAMPLE) {
            read_sample(&d);
        } else {
            dbr_reader_fail(&d.reader);
        }
    }
    size_t n_metrics = d.metrics.len / sizeof(debros_metric);
    debros_metric *metrics = keep(arena, &d.metrics);
    const debros_sample *samples = keep(arena, &d.samples);
    const char *text = keep(arena, &d.text);
    if (d.has_failed || metrics == NULL || samples == NULL || text == NULL) {
        return DEBROS_ENOMEM;
    }
    if (d.reader.bad) {
        return DEBROS_EPROTO;
    }
    for (size_t i = 0; i < n_metrics; i++) {
        metrics[i].samples = samples;
        samples += metrics[i].n_samples;
    }
    out->node_id = node_id;
    out->metrics = metrics;
    out->n_metrics = n_metrics;
    out->text = text;
    return 0;
}
