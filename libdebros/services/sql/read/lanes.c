#include "sql/read/lanes.h"

#include <string.h>

#include "access/partitions.h"
#include "base/alloc.h"
#include "base/check.h"
#include "command/command.h"
#include "crypto/hash.h"

#define SWEEP_MIN     64u   /* jobs of a namespace */
#define TEXT_MAX      4096u /* bytes of a statement that is remembered as long */
#define EVICTIONS_MAX 20u   /* that double the time in a slot */

/* ---- Queues ---- */

static void push(struct dbr_read_queue *queue, struct dbr_query_job *job)
{
    job->next = NULL;
    *(queue->head == NULL ? &queue->head : &queue->tail->next) = job;
    queue->tail = job;
}

static struct dbr_query_job *pop(struct dbr_read_queue *queue)
{
    struct dbr_query_job *job = queue->head;
    if (job != NULL) {
        queue->head = job->next;
        job->next = NULL;
    }
    return job;
}

static void destroy_all(struct dbr_read_queue *queue)
{
    while (queue->head != NULL) {
        dbr_query_job_destroy(pop(queue));
    }
}

static uint64_t later(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

/* ---- Namespaces ---- */

static struct dbr_read_space *space_of(const struct dbr_list *link)
{
    return DBR_LIST_ENTRY(link, struct dbr_read_space, link);
}

/* The partitions of a namespace share its turns and its slots. */
static debros_bytes space_name(const char *ns)
{
    return dbr_partition_parent(dbr_bytes(ns, strnlen(ns, DBR_SQL_MAX_NAME)));
}

static struct dbr_read_space *find_space(struct dbr_read_lanes *lanes, const char *ns)
{
    debros_bytes name = space_name(ns);
    for (struct dbr_list *l = lanes->spaces.next; l != &lanes->spaces; l = l->next) {
        if (dbr_bytes_equal(dbr_bytes_str(space_of(l)->name), name)) {
            return space_of(l);
        }
    }
    return NULL;
}

/* Without memory, the namespace shares the queues of another one. */
static struct dbr_read_space *open_space(struct dbr_read_lanes *lanes, const char *name)
{
    struct dbr_read_space *space = find_space(lanes, name);
    if (space != NULL) {
        return space;
    }
    space = lanes->first.n_jobs == 0 ? &lanes->first : dbr_malloc(sizeof(*space));
    if (space == NULL) {
        return &lanes->first;
    }
    *space =
        (struct dbr_read_space){.is_system = strcmp(name, DBR_SQL_SYSTEM_NAMESPACE) == 0,
                                .sweep_at = SWEEP_MIN,
                                .used_us = lanes->floor_us};
    memcpy(space->name, name, space_name(name).len);
    dbr_list_push_back(&lanes->spaces, &space->link);
    lanes->n_spaces++;
    return space;
}

static void close_space(struct dbr_read_lanes *lanes, struct dbr_read_space *space)
{
    dbr_list_remove(&space->link);
    lanes->n_spaces--;
    if (space != &lanes->first) {
        dbr_free(space);
    }
}

/* `space` may be gone afterwards. */
static void forget_job(struct dbr_read_lanes *lanes, struct dbr_read_space *space)
{
    dbr_assert(space->n_jobs > 0);
    if (--space->n_jobs == 0) {
        dbr_assert(space->n_short == 0 && space->n_large == 0);
        dbr_assert(space->slots[DBR_READ_QUERY].n + space->slots[DBR_READ_PART].n == 0);
        close_space(lanes, space);
    }
}

/* A canceled read no longer counts as a pending request, so nothing else bounds them. */
static void sweep(struct dbr_read_lanes *lanes, struct dbr_read_space *space,
                  struct dbr_read_queue *queue)
{
    struct dbr_read_queue kept = {0};
    while (queue->head != NULL) {
        struct dbr_query_job *job = pop(queue);
        bool is_canceled = atomic_load(&job->canceled);
        space->n_jobs -= is_canceled;
        push(is_canceled ? &lanes->done : &kept, job);
    }
    *queue = kept;
}

/* ---- Statements that were long ---- */

/* 0: it is not remembered. */
static uint32_t text_sum(const struct dbr_query_job *job)
{
    const debros_statement *statement = &job->statement;
    enum dbr_command_type type = dbr_command_type(statement->sql);
    debros_bytes text = {0};
    if (type == DBR_CMD_SQL) {
        text = dbr_bytes(statement->sql, strnlen(statement->sql, TEXT_MAX));
    } else if ((type == DBR_CMD_TX || type == DBR_CMD_ROWS_BEGIN) &&
               statement->n_params >= 2 && statement->params[1].type == DEBROS_TEXT) {
        text = statement->params[1].as.bytes;
    }
    return text.len == 0 || text.len >= TEXT_MAX ? 0 : dbr_crc32c(0, text.data, text.len);
}

static uint32_t *find_long_text(struct dbr_read_space *space,
                                const struct dbr_query_job *job)
{
    uint32_t sum = space->n_long_texts == 0 ? 0 : text_sum(job);
    for (size_t i = 0; i < DBR_READ_LONG_TEXTS && sum != 0; i++) {
        if (space->long_texts[i] == sum) {
            return &space->long_texts[i];
        }
    }
    return NULL;
}

static void note_text(struct dbr_read_space *space, const struct dbr_query_job *job,
                      bool is_long)
{
    uint32_t *known = find_long_text(space, job);
    if (known != NULL && !is_long) {
        *known = 0;
    } else if (known == NULL && is_long) {
        space->long_texts[space->n_long_texts++ % DBR_READ_LONG_TEXTS] = text_sum(job);
    }
}

/* ---- Slots ---- */

static enum dbr_read_slot_kind kind_of(const struct dbr_query_job *job)
{
    bool is_part = dbr_command_type(job->statement.sql) == DBR_CMD_ROWS_NEXT;
    return is_part ? DBR_READ_PART : DBR_READ_QUERY;
}

/* Nobody can take a slot from a part. So many are left for namespaces without one. */
static bool may_take_slot(const struct dbr_read_lanes *lanes,
                          const struct dbr_read_space *space,
                          enum dbr_read_slot_kind kind)
{
    unsigned mine = space->slots[kind].n;
    unsigned all = lanes->n_slots[kind];
    bool has_room = kind == DBR_READ_QUERY ? all + mine < DBR_READ_SLOTS
                                           : all < DBR_READ_PART_SLOTS / (mine + 1);
    return (space->is_system && mine == 0) || (mine < DBR_READ_OF_ONE && has_room);
}

static void take_slot(struct dbr_read_lanes *lanes, struct dbr_read_space *space,
                      enum dbr_read_slot_kind kind)
{
    dbr_assert(space->slots[kind].n < DBR_READ_OF_ONE);
    space->slots[kind].n++;
    lanes->n_slots[kind]++;
}

static bool is_before(const struct dbr_read_slots *a, const struct dbr_read_slots *b)
{
    return a->n != b->n ? a->n < b->n : a->asked_at < b->asked_at;
}

static void grant_slots(struct dbr_read_lanes *lanes, enum dbr_read_slot_kind kind,
                        uint64_t now)
{
    for (;;) {
        struct dbr_read_space *best = NULL;
        for (struct dbr_list *l = lanes->spaces.next; l != &lanes->spaces; l = l->next) {
            struct dbr_read_space *space = space_of(l);
            const struct dbr_read_slots *slots = &space->slots[kind];
            if (slots->waiting.head != NULL && may_take_slot(lanes, space, kind) &&
                (best == NULL || is_before(slots, &best->slots[kind]))) {
                best = space;
            }
        }
        if (best == NULL) {
            return;
        }
        take_slot(lanes, best, kind);
        best->slots[kind].asked_at = now;
        push(&best->with_slot, pop(&best->slots[kind].waiting));
    }
}

static void ask_for_slot(struct dbr_read_lanes *lanes, struct dbr_read_space *space,
                         struct dbr_query_job *job, uint64_t now)
{
    enum dbr_read_slot_kind kind = kind_of(job);
    struct dbr_read_slots *slots = &space->slots[kind];
    if (slots->waiting.head == NULL && may_take_slot(lanes, space, kind)) {
        take_slot(lanes, space, kind);
        push(&space->with_slot, job);
        return;
    }
    slots->asked_at = slots->waiting.head == NULL ? now : slots->asked_at;
    push(&slots->waiting, job);
}

static void give_slot_back(struct dbr_read_lanes *lanes, struct dbr_read_space *space,
                           enum dbr_read_slot_kind kind, uint64_t now)
{
    dbr_assert(space->slots[kind].n > 0 && lanes->n_slots[kind] >= space->slots[kind].n);
    space->slots[kind].n--;
    lanes->n_slots[kind]--;
    space->slots[kind].asked_at = now; /* behind those that have waited meanwhile */
    grant_slots(lanes, kind, now);
}

/* Whether a namespace without a slot for a query has waited for one too long. */
static bool is_slot_needed(struct dbr_read_lanes *lanes, uint64_t now)
{
    bool is_needed = false;
    for (struct dbr_list *l = lanes->spaces.next; l != &lanes->spaces; l = l->next) {
        const struct dbr_read_slots *slots = &space_of(l)->slots[DBR_READ_QUERY];
        is_needed = is_needed || (slots->waiting.head != NULL && slots->n == 0 &&
                                  now >= slots->asked_at + DBR_READ_SLOT_WAIT_US);
    }
    return is_needed;
}

/* The slots for queries that the namespace of this read has. */
static unsigned query_slots(const struct dbr_reader_lane *r)
{
    return r->space->slots[DBR_READ_QUERY].n;
}

static bool is_late(const struct dbr_reader_lane *r, uint64_t now)
{
    return r->state == DBR_READER_LONG && now >= r->since + DBR_READ_LATE_US;
}

static bool may_lose_slot(const struct dbr_reader_lane *r, uint64_t now)
{
    if ((r->state != DBR_READER_LONG && r->state != DBR_READER_PAUSED) ||
        is_late(r, now) || kind_of(r->job) == DBR_READ_PART) {
        return false;
    }
    return query_slots(r) > 1 ||
           (!r->space->is_system && r->long_us >= (uint64_t)DBR_READ_SLOT_KEEP_US
                                                      << r->job->n_evictions);
}

/* A second slot of a namespace goes first, and then the read that loses the least. */
static const struct dbr_reader_lane *choose_eviction(const struct dbr_read_lanes *lanes,
                                                     uint64_t now)
{
    const struct dbr_reader_lane *best = NULL;
    for (size_t i = 0; i < DBR_READERS; i++) {
        const struct dbr_reader_lane *r = &lanes->readers[i];
        if (r->state == DBR_READER_STOPPING && r->has_slot) {
            return NULL; /* one at a time */
        }
        if (may_lose_slot(r, now) &&
            (best == NULL || query_slots(r) > query_slots(best) ||
             (query_slots(r) == query_slots(best) && r->long_us < best->long_us))) {
            best = r;
        }
    }
    return best;
}

/* ---- The short lane ---- */

static bool has_job_to_start(const struct dbr_read_lanes *lanes,
                             const struct dbr_read_space *space)
{
    return (space->fresh.head != NULL || space->with_slot.head != NULL) &&
           space->n_short < DBR_READ_OF_ONE && space->n_large < DBR_READ_OF_ONE &&
           lanes->n_busy + (space->is_system ? 0 : 1) < DBR_READERS;
}

static struct dbr_read_space *choose_space(const struct dbr_read_lanes *lanes)
{
    struct dbr_read_space *best = NULL;
    for (struct dbr_list *l = lanes->spaces.next; l != &lanes->spaces; l = l->next) {
        struct dbr_read_space *space = space_of(l);
        if (has_job_to_start(lanes, space) &&
            (best == NULL || space->used_us < best->used_us)) {
            best = space;
        }
    }
    return best;
}

/* From when fewer than `n` reads of the short lane are younger than `age`. */
static uint64_t fewer_from(const struct dbr_read_lanes *lanes, unsigned n, uint64_t age)
{
    uint64_t newest[DBR_READ_SHORT_RUNNING] = {0}; /* when they reach it, in order */
    unsigned left = lanes->n_busy >= n ? lanes->n_busy : 0;
    for (size_t i = 0; i < DBR_READERS && left > 0; i++) {
        const struct dbr_reader_lane *r = &lanes->readers[i];
        left -= r->state != DBR_READER_IDLE;
        uint64_t at = r->state == DBR_READER_SHORT ? r->since + age : 0;
        for (size_t k = 0; k < n && at != 0; k++) {
            uint64_t other = newest[k];
            newest[k] = later(at, other);
            at = at < other ? at : other;
        }
    }
    return newest[n - 1];
}

static uint64_t has_room_from(const struct dbr_read_lanes *lanes)
{
    return later(fewer_from(lanes, DBR_READ_QUICK_RUNNING, DBR_READ_QUICK_US),
                 fewer_from(lanes, DBR_READ_SHORT_RUNNING, DBR_READ_BUDGET_US));
}

static void leave_short_lane(struct dbr_read_lanes *lanes, struct dbr_reader_lane *r,
                             uint64_t now)
{
    uint64_t took = now - r->since;
    dbr_assert(r->state == DBR_READER_SHORT && r->space->n_short > 0);
    r->space->n_short--;
    r->space->used_us = later(r->space->used_us, lanes->floor_us) + took;
    lanes->floor_us += took / lanes->n_spaces;
}

/* NULL: the next job has gone to wait for a slot. */
static struct dbr_query_job *take_next(struct dbr_read_lanes *lanes,
                                       struct dbr_read_space *space, bool *has_slot,
                                       uint64_t now)
{
    *has_slot = space->with_slot.head != NULL &&
                (space->slot_is_next || space->fresh.head == NULL);
    space->slot_is_next = !*has_slot;
    struct dbr_query_job *job = pop(*has_slot ? &space->with_slot : &space->fresh);
    if (!*has_slot && find_long_text(space, job) != NULL) {
        ask_for_slot(lanes, space, job, now);
        return NULL;
    }
    return job;
}

/* ---- The long lane ---- */

static bool has_turn(const struct dbr_read_lanes *lanes, const struct dbr_reader_lane *me,
                     uint64_t now)
{
    unsigned ahead = 0;
    for (size_t i = 0; i < DBR_READERS; i++) {
        const struct dbr_reader_lane *r = &lanes->readers[i];
        ahead += (r->state == DBR_READER_LONG && !is_late(r, now)) ||
                 (r->state == DBR_READER_PAUSED && r->ticket < me->ticket);
    }
    return ahead < DBR_READ_LONG_RUNNING;
}

static void pause_read(struct dbr_read_lanes *lanes, struct dbr_reader_lane *r)
{
    dbr_assert(r->has_slot &&
               (r->state == DBR_READER_SHORT || r->state == DBR_READER_LONG));
    r->state = DBR_READER_PAUSED;
    r->ticket = lanes->tickets++;
}

static void enter_long_lane(struct dbr_read_lanes *lanes, struct dbr_reader_lane *r,
                            uint64_t now)
{
    leave_short_lane(lanes, r, now);
    note_text(r->space, r->job, true);
    if (!r->has_slot && may_take_slot(lanes, r->space, DBR_READ_QUERY)) {
        take_slot(lanes, r->space, DBR_READ_QUERY);
        r->has_slot = true;
    }
    if (r->has_slot) {
        pause_read(lanes, r);
    } else {
        r->state = DBR_READER_STOPPING;
    }
}

/* ---- Input and output ---- */

void dbr_read_lanes_init(struct dbr_read_lanes *lanes)
{
    *lanes = (struct dbr_read_lanes){0};
    dbr_list_init(&lanes->spaces);
}

void dbr_read_lanes_finish(struct dbr_read_lanes *lanes)
{
    dbr_assert(lanes->n_busy == 0);
    struct dbr_list *link = NULL;
    struct dbr_list *next = NULL;
    DBR_LIST_FOREACH(link, next, &lanes->spaces)
    {
        struct dbr_read_space *space = space_of(link);
        destroy_all(&space->fresh);
        destroy_all(&space->slots[DBR_READ_QUERY].waiting);
        destroy_all(&space->slots[DBR_READ_PART].waiting);
        destroy_all(&space->with_slot);
        close_space(lanes, space);
    }
    destroy_all(&lanes->done);
    destroy_all(&lanes->large);
}

bool dbr_read_lanes_is_empty(const struct dbr_read_lanes *lanes)
{
    return lanes->n_spaces == 0 && lanes->done.head == NULL;
}

void dbr_read_lanes_add(struct dbr_read_lanes *lanes, struct dbr_query_job *job,
                        uint64_t now)
{
    struct dbr_read_space *space = open_space(lanes, job->ns);
    if (++space->n_jobs >= space->sweep_at) {
        sweep(lanes, space, &space->fresh);
        sweep(lanes, space, &space->slots[DBR_READ_QUERY].waiting);
        sweep(lanes, space, &space->slots[DBR_READ_PART].waiting);
        space->sweep_at = 2 * space->n_jobs + SWEEP_MIN;
    }
    if (kind_of(job) == DBR_READ_QUERY) {
        push(&space->fresh, job);
    } else {
        ask_for_slot(lanes, space, job, now);
    }
}

uint64_t dbr_read_lanes_deadline(const struct dbr_read_lanes *lanes)
{
    return choose_space(lanes) == NULL ? DBR_READ_NEVER : has_room_from(lanes);
}

struct dbr_query_job *dbr_read_lanes_start(struct dbr_read_lanes *lanes, size_t reader,
                                           uint64_t now)
{
    struct dbr_reader_lane *r = &lanes->readers[reader];
    struct dbr_query_job *job = NULL;
    struct dbr_read_space *space = NULL;
    bool has_slot = false;
    dbr_assert(reader < DBR_READERS && r->state == DBR_READER_IDLE);
    while (job == NULL) {
        space = choose_space(lanes);
        if (space == NULL || now < has_room_from(lanes)) {
            return NULL;
        }
        job = take_next(lanes, space, &has_slot, now);
    }
    *r = (struct dbr_reader_lane){.state = DBR_READER_SHORT,
                                  .job = job,
                                  .space = space,
                                  .has_slot = has_slot,
                                  .since = now};
    space->n_short++;
    lanes->n_busy++;
    lanes->floor_us = later(lanes->floor_us, space->used_us);
    return job;
}

enum dbr_read_verdict dbr_read_lanes_look(struct dbr_read_lanes *lanes, size_t reader,
                                          uint64_t now)
{
    struct dbr_reader_lane *r = &lanes->readers[reader];
    dbr_assert(reader < DBR_READERS && r->state != DBR_READER_IDLE);
    if (r->state == DBR_READER_SHORT) {
        enter_long_lane(lanes, r, now);
    } else if (r->state == DBR_READER_LONG) {
        r->long_us += now - r->since;
        pause_read(lanes, r);
    }
    if (r->state == DBR_READER_PAUSED && choose_eviction(lanes, now) == r &&
        is_slot_needed(lanes, now)) {
        r->job->n_evictions += query_slots(r) == 1 && r->job->n_evictions < EVICTIONS_MAX;
        r->state = DBR_READER_STOPPING;
    }
    if (r->state == DBR_READER_STOPPING) {
        return DBR_READ_STOP;
    }
    if (!has_turn(lanes, r, now)) {
        return DBR_READ_PAUSE;
    }
    dbr_assert(r->state == DBR_READER_PAUSED);
    r->state = DBR_READER_LONG;
    r->since = now;
    return DBR_READ_GO;
}

void dbr_read_lanes_end(struct dbr_read_lanes *lanes, size_t reader, uint64_t now)
{
    struct dbr_reader_lane r = lanes->readers[reader];
    struct dbr_query_job *job = r.job;
    dbr_assert(reader < DBR_READERS && r.state != DBR_READER_IDLE);
    lanes->readers[reader] = (struct dbr_reader_lane){0};
    lanes->n_busy--;
    if (r.state == DBR_READER_SHORT) {
        leave_short_lane(lanes, &r, now);
    }
    if (r.state == DBR_READER_SHORT && !atomic_load(&job->canceled)) {
        note_text(r.space, job, false);
    }
    if (r.has_slot) {
        give_slot_back(lanes, r.space, kind_of(job), now);
    }
    if (r.state == DBR_READER_STOPPING && job->reply != NULL && job->reply->status != 0) {
        dbr_sql_reply_destroy(job->reply);
        job->reply = NULL;
        ask_for_slot(lanes, r.space, job, now);
    } else if (job->reply != NULL && job->reply->arena.used >= DBR_READ_LARGE_BYTES &&
               find_space(lanes, job->ns) == r.space) {
        r.space->n_large++;
        push(&lanes->large, job);
    } else {
        push(&lanes->done, job);
        forget_job(lanes, r.space);
    }
}

struct dbr_query_job *dbr_read_lanes_take_done(struct dbr_read_lanes *lanes)
{
    struct dbr_query_job *jobs = lanes->done.head;
    lanes->done.head = NULL;
    return jobs;
}

struct dbr_query_job *dbr_read_lanes_take_large(struct dbr_read_lanes *lanes)
{
    struct dbr_query_job *job = pop(&lanes->large);
    if (job != NULL) {
        struct dbr_read_space *space = find_space(lanes, job->ns);
        dbr_assert(space != NULL && space->n_large > 0);
        space->n_large--;
        forget_job(lanes, space);
    }
    return job;
}
