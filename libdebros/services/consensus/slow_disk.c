#include "consensus/slow_disk.h"

#include "consensus/internal.h"

/* The time since then, less that of the bytes. During a large transaction the disk of the
 * leader has more work than the others, and so would the disk of the next leader. */
static uint64_t waited_ms(const struct dbr_consensus *c, dbr_time since)
{
    uint64_t ms = c->now - since;
    uint64_t allowed_ms = c->slow_disk.bytes / DBR_DISK_BYTES_PER_MS;
    return ms > allowed_ms ? ms - allowed_ms : 0;
}

static void begin_flush(struct dbr_consensus *c, uint64_t last)
{
    struct dbr_slow_disk *d = &c->slow_disk;
    d->index = last;
    d->appended_at = c->now;
    d->committed_at = DBR_TIME_NEVER;
    d->bytes = dbr_entries_size(&c->entries, c->view.stored + 1, last);
}

static void end_flush(struct dbr_consensus *c)
{
    struct dbr_slow_disk *d = &c->slow_disk;
    uint64_t own_ms = waited_ms(c, d->appended_at);
    bool is_slow = own_ms > DBR_DISK_SLOW_MS && d->committed_at != DBR_TIME_NEVER &&
                   own_ms > DBR_DISK_SLOW_FACTOR * (d->committed_at - d->appended_at);
    d->is_bad = d->is_bad && own_ms > DBR_DISK_SLOW_MS;
    d->slow_since = d->n_slow == 0 ? d->appended_at : d->slow_since;
    d->n_slow = is_slow && dbr_consensus_leads(c) ? d->n_slow + 1 : 0;
    d->index = 0;
}

static void measure(struct dbr_consensus *c)
{
    struct dbr_slow_disk *d = &c->slow_disk;
    uint64_t last = dbr_entries_last(&c->entries);
    if (d->index > last) {
        d->index = 0; /* a new leader has replaced it */
    }
    if (d->index != 0 && c->view.stored >= d->index) {
        end_flush(c);
    }
    if (d->index == 0 && c->view.stored < last && !c->view.installing) {
        begin_flush(c, last);
    }
    if (d->index != 0 && c->view.commit >= d->index) {
        d->committed_at = dbr_time_min(d->committed_at, c->now);
    }
}

bool dbr_slow_disk_settle(struct dbr_consensus *c)
{
    struct dbr_slow_disk *d = &c->slow_disk;
    measure(c);
    if (!dbr_consensus_leads(c) || c->requests.transferee != 0 || d->index == 0 ||
        d->committed_at == DBR_TIME_NEVER) {
        return false;
    }
    uint64_t hang_ms = (uint64_t)DBR_DISK_HANG_ELECTIONS * c->config.election_ms;
    bool hangs = waited_ms(c, d->committed_at) >= hang_ms;
    bool is_slow = d->n_slow >= DBR_DISK_SLOW_FLUSHES &&
                   waited_ms(c, d->appended_at) > DBR_DISK_SLOW_MS &&
                   c->now - d->slow_since >= DBR_DISK_SLOW_FOR_MS;
    if ((!hangs && !is_slow) || dbr_requests_transfer(c, 0) != 0) {
        return false;
    }
    dbr_log(c->config.logger, DEBROS_LOG_WARN, "consensus",
            "the disk of this leader %s, and writes wait for it: another voter takes "
            "over; check this disk",
            hangs ? "does not answer" : "is much slower than those of the other voters");
    d->is_bad = true;
    d->n_slow = 0;
    d->committed_at = c->now; /* if this fails, the next attempt has the same patience */
    return true;
}

bool dbr_slow_disk_holds_back(struct dbr_consensus *c, bool is_due)
{
    struct dbr_slow_disk *d = &c->slow_disk;
    if (!is_due || !d->is_bad || c->view.role != DBR_CONSENSUS_FOLLOWER) {
        d->due_since = 0;
        return false;
    }
    d->due_since = d->due_since != 0 ? d->due_since : c->now;
    return c->now - d->due_since <
           (uint64_t)DBR_DISK_WAIT_ELECTIONS * c->config.election_ms;
}

bool dbr_slow_disk_is_bad(const struct dbr_consensus *c)
{
    return c->slow_disk.is_bad;
}
