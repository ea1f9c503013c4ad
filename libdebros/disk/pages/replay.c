#include "pages/replay.h"

#include "command/codec.h"
#include "pages/page_decoder.h"
#include "pages/page_sum.h"

#define ARENA_MAX (304U << 20) /* an entry of SQL with two million parameters */

_Static_assert(DBR_REPLAY_PAGE == DBR_PAGE_SIZE, "they are the pages of a node");

static struct dbr_replay_part part_of(const struct dbr_sql_entry *entry, uint64_t index,
                                      size_t i)
{
    if (i >= entry->n_pages) {
        return (struct dbr_replay_part){.ns = entry->transactions[i - entry->n_pages].ns,
                                        .number = index,
                                        .is_first = true,
                                        .is_last = true,
                                        .is_gap = true};
    }
    const struct dbr_sql_pages *pages = &entry->pages[i];
    return (struct dbr_replay_part){.ns = pages->ns,
                                    .number = pages->number,
                                    .is_first = pages->is_first,
                                    .is_last = pages->is_last,
                                    .is_image = pages->is_image,
                                    .is_gap = pages->staged.number != 0,
                                    .n_pages = pages->n_pages,
                                    .sum_before = pages->sum_before,
                                    .sum_after = pages->sum_after,
                                    .sum_replaced = pages->sum_replaced,
                                    .changes = pages->changes};
}

int dbr_replay_read(uint64_t index, debros_bytes entry, void *data,
                    int (*take)(void *data, const struct dbr_replay_part *part))
{
    struct dbr_arena arena;
    struct dbr_sql_entry decoded;
    dbr_arena_init(&arena, ARENA_MAX);
    int err = dbr_sql_entry_decode(&decoded, &arena, entry);
    for (size_t i = 0; err == 0 && i < decoded.n_pages + decoded.n_transactions; i++) {
        struct dbr_replay_part part = part_of(&decoded, index, i);
        part.time_ms = decoded.time_ms;
        part.clock_ms = decoded.clock_ms;
        err = take(data, &part);
    }
    dbr_arena_finish(&arena);
    return err;
}

static uint64_t share_of(uint32_t number, const uint8_t *page)
{
    return dbr_page_sum_of(number, dbr_page_stored_checksum(page));
}

static int apply_page(struct dbr_replay *replay, struct dbr_page_decoder *decoder,
                      const struct dbr_page_change *change)
{
    uint8_t next[DBR_PAGE_SIZE];
    uint8_t *old = dbr_page_decoder_old(decoder);
    if (change->number <= replay->n_pages) {
        int err = replay->read(replay->data, change->number, old);
        if (err != 0) {
            return err;
        }
        replay->sum -= share_of(change->number, old);
    } else if (!change->is_whole) {
        return DEBROS_EPROTO;
    }
    if (!dbr_page_decoder_build(next, decoder, change)) {
        return DEBROS_EPROTO;
    }
    dbr_page_decoder_advance(decoder, change);
    dbr_page_seal(next, change->number);
    replay->sum += share_of(change->number, next);
    return replay->write(replay->data, change->number, next);
}

static int end_change(struct dbr_replay *replay, const struct dbr_replay_part *part)
{
    uint8_t gone[DBR_PAGE_SIZE];
    for (; replay->n_pages > part->n_pages; replay->n_pages--) {
        int err = replay->read(replay->data, replay->n_pages, gone);
        if (err != 0) {
            return err;
        }
        replay->sum -= share_of(replay->n_pages, gone);
    }
    replay->n_pages = part->n_pages;
    replay->partial = 0;
    return replay->sum == part->sum_after ? 0 : DEBROS_EPROTO;
}

static bool follows(const struct dbr_replay *replay, const struct dbr_replay_part *part)
{
    if (!part->is_first) {
        return replay->partial == part->number;
    }
    return part->is_image || (replay->partial == 0 && replay->sum == part->sum_before);
}

int dbr_replay_apply(struct dbr_replay *replay, const struct dbr_replay_part *part)
{
    struct dbr_page_decoder decoder;
    struct dbr_page_change change;
    struct dbr_reader r;
    int err = 0;
    if (part->is_gap || part->number == 0 || !follows(replay, part)) {
        return DEBROS_ESTATE;
    }
    if (part->is_first && part->is_image) {
        replay->sum = replay->n_pages = 0;
    }
    replay->partial = part->number;
    dbr_page_decoder_begin(&decoder);
    dbr_reader_init(&r, part->changes);
    while (err == 0 && dbr_reader_left(&r) > 0) {
        err = dbr_page_change_read(&change, &r, part->n_pages)
                  ? apply_page(replay, &decoder, &change)
                  : DEBROS_EPROTO;
    }
    return err == 0 && part->is_last ? end_change(replay, part) : err;
}

bool dbr_replay_checksum(uint32_t *out, uint32_t number, const uint8_t *page)
{
    *out = dbr_page_stored_checksum(page);
    return dbr_page_ok(page, number);
}

uint64_t dbr_replay_sum_of(uint32_t number, uint32_t checksum)
{
    return dbr_page_sum_of(number, checksum);
}
