#include "sql/write/delays.h"

static uint64_t least(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static uint64_t most(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

static uint64_t minus(uint64_t a, uint64_t b)
{
    return a > b ? a - b : 0;
}

static uint64_t gap(const struct dbr_delay *a, const struct dbr_delay *b)
{
    return minus(most(a->first, b->first), least(a->last, b->last));
}

static void join(struct dbr_delay *into, const struct dbr_delay *other)
{
    *into = (struct dbr_delay){least(into->first, other->first),
                               most(into->last, other->last), most(into->ms, other->ms)};
}

static void make_room(struct dbr_delays *delays)
{
    struct dbr_delay *spans = delays->spans;
    size_t a = 0;
    size_t b = 1;
    for (size_t i = 0; i < delays->n; i++) {
        for (size_t k = i + 1; k < delays->n; k++) {
            if (gap(&spans[i], &spans[k]) < gap(&spans[a], &spans[b])) {
                a = i;
                b = k;
            }
        }
    }
    join(&spans[a], &spans[b]);
    spans[b] = spans[--delays->n];
}

static void add_span(struct dbr_delays *delays, struct dbr_delay span)
{
    for (size_t i = 0; i < delays->n; i++) {
        if (gap(&delays->spans[i], &span) == 0) {
            join(&delays->spans[i], &span);
            return;
        }
    }
    if (delays->n == DBR_DELAYS_SPANS) {
        make_room(delays);
    }
    delays->spans[delays->n++] = span;
}

void dbr_delays_note(struct dbr_delays *write, uint64_t deadline)
{
    add_span(write, (struct dbr_delay){deadline, deadline, 0});
}

void dbr_delays_add(struct dbr_delays *delays, const struct dbr_delays *write,
                    uint64_t ms)
{
    if (write->n > 0 && ms <= DBR_DELAYS_SHORT_MS) {
        delays->short_ms = most(delays->short_ms, ms);
        return;
    }
    for (size_t i = 0; i < write->n; i++) {
        const struct dbr_delay *span = &write->spans[i];
        add_span(delays, (struct dbr_delay){span->first, span->last, ms});
    }
}

uint64_t dbr_delays_end_of(const struct dbr_delays *delays, uint64_t deadline)
{
    uint64_t end = deadline + delays->short_ms;
    for (size_t i = 0; i < delays->n; i++) {
        const struct dbr_delay *span = &delays->spans[i];
        if (span->first <= deadline) {
            end = most(end, least(deadline, span->last) + span->ms);
        }
    }
    return end;
}

uint64_t dbr_delays_expire(struct dbr_delays *delays, uint64_t now)
{
    uint64_t last = minus(now, delays->short_ms);
    for (size_t i = delays->n; i > 0; i--) {
        struct dbr_delay *span = &delays->spans[i - 1];
        if (minus(now, span->ms) >= span->last) {
            *span = delays->spans[--delays->n];
        } else {
            last = least(last, most(minus(span->first, 1), minus(now, span->ms)));
        }
    }
    return last;
}
