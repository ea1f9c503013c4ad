#include "base/check.h"
#include "window.h"
#include "yamux_internal.h"

/* The first window must not be smaller than the protocol's initial window, or correct
 * peers would cause errors. */
static uint32_t first_window(const struct dbr_yamux *y)
{
    return y->limits.window > DBR_YAMUX_WINDOW ? y->limits.window : DBR_YAMUX_WINDOW;
}

void dbr_yamux_grant(struct dbr_yamux *y, struct dbr_yamux_stream *s)
{
    uint32_t delta = s->window - s->recv_left - s->held;
    if (delta > 0) {
        s->recv_left += delta;
        s->owed_window += delta;
        s->granted_at = y->now;
        dbr_yamux_become_ready(y, s);
    }
}

static void tune(struct dbr_yamux *y, struct dbr_yamux_stream *s)
{
    uint32_t grow = dbr_window_growth(s->window, y->limits.window_max,
                                      y->now - s->granted_at, y->rtt_ms);
    if (grow <= DBR_YAMUX_WINDOW_BUDGET - y->grown) {
        s->window += grow;
        y->grown += grow;
    }
}

void dbr_yamux_window_init(struct dbr_yamux *y, struct dbr_yamux_stream *s)
{
    s->window = first_window(y);
    s->recv_left = DBR_YAMUX_WINDOW;
    dbr_yamux_grant(y, s);
    s->granted_at = y->now;
}

void dbr_yamux_window_finish(struct dbr_yamux *y, struct dbr_yamux_stream *s)
{
    y->grown -= s->window - first_window(y);
}

void dbr_yamux_consume(struct dbr_yamux *y, struct dbr_yamux_stream *s, size_t len)
{
    dbr_assert(len <= s->held);
    s->held -= (uint32_t)len;
    if (s->remote_fin || s->dead) {
        return;
    }
    if (s->window - s->recv_left - s->held >= s->window / 2) {
        tune(y, s);
        dbr_yamux_grant(y, s);
    }
}
