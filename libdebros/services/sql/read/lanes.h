/* Decides which read runs on which reader, so that no namespace can keep the reads of
 * another one waiting. The caller has the threads and one lock. Times are microseconds.
 *
 * The short lane. Each read starts here. The next read is one of the namespace that has
 * used the least time. A namespace has at most two reads here, and all together four.
 *
 * The long lane. A read that has run for DBR_READ_BUDGET_US needs a *slot* to go on. Two
 * of the reads with a slot run; the others are paused, and all take turns. A read that
 * gets no slot stops, and starts again when it has one. A namespace has at most two
 * slots, and gets one only while it holds fewer than are free. If a namespace finds none,
 * another read gives its slot up and starts again later.
 *
 * The next *part* of a streamed result cannot start again. So it gets its slot before it
 * starts, and keeps it. Parts have slots of their own, and more of them: they never wait
 * for other reads, nor do those wait for parts. A step of a backup is short and never
 * looks, so it needs no slot.
 *
 * One call of an SQL function cannot be stopped. So a read that is late with its next
 * look no longer counts as running. It keeps only its reader.
 *
 * Large results leave one at a time, with a pause, because the node thread encodes them.
 */
#ifndef DBR_SQL_READ_LANES_H
#define DBR_SQL_READ_LANES_H

#include "base/list.h"
#include "command/job.h"

#define DBR_READERS            28u    /* the last free one is only for _system */
#define DBR_READ_BUDGET_US     20000u /* in the short lane, and of one turn */
#define DBR_READ_SHORT_RUNNING 4u
#define DBR_READ_LONG_RUNNING  2u
#define DBR_READ_SLOTS         6u  /* _system always gets one */
#define DBR_READ_PART_SLOTS    16u /* half of them are never the second of a namespace */
/* Of a namespace: short reads, slots of each kind, large results. */
#define DBR_READ_OF_ONE 2u
/* Two readers answer quick reads as fast as four, and need fewer connections. So a third
 * read starts only when one of the two has run for this time. */
#define DBR_READ_QUICK_US      2000u
#define DBR_READ_QUICK_RUNNING 2u
#define DBR_READ_LATE_US       200000u /* a turn without a look */
#define DBR_READ_SLOT_WAIT_US  200000u /* until another read must give its slot up */
/* The only long read of a namespace runs so long before it must give its slot up; twice
 * as long after each time. */
#define DBR_READ_SLOT_KEEP_US 1000000u
#define DBR_READ_LARGE_BYTES  (256u << 10) /* of a result */
#define DBR_READ_LONG_TEXTS   8u           /* that a namespace remembers */
#define DBR_READ_NEVER        UINT64_MAX

struct dbr_read_queue {
    struct dbr_query_job *head;
    struct dbr_query_job *tail;
};

enum dbr_read_slot_kind { DBR_READ_QUERY, DBR_READ_PART, DBR_READ_SLOT_KINDS };

/* The slots of one kind that a namespace has and wants. */
struct dbr_read_slots {
    unsigned n;
    struct dbr_read_queue waiting;
    uint64_t asked_at; /* since when `waiting` waits for the next one */
};

/* A namespace that has reads. */
struct dbr_read_space {
    struct dbr_list link;
    char name[DBR_SQL_MAX_NAME + 1];
    bool is_system;
    struct dbr_read_queue fresh;     /* wait for the short lane */
    struct dbr_read_queue with_slot; /* wait for the short lane too */
    bool slot_is_next;               /* `with_slot` and `fresh` alternate */
    size_t n_jobs;                   /* waiting, running, or with a large result */
    size_t sweep_at;                 /* with so many, canceled ones are removed */
    struct dbr_read_slots slots[DBR_READ_SLOT_KINDS];
    unsigned n_short;
    unsigned n_large;
    uint64_t used_us; /* of the short lane; compare with dbr_read_lanes.floor_us */
    /* Checksums of statements that were long. They do not try the short lane first. */
    uint32_t long_texts[DBR_READ_LONG_TEXTS];
    unsigned n_long_texts;
};

enum dbr_reader_state {
    DBR_READER_IDLE,
    DBR_READER_SHORT,
    DBR_READER_LONG,
    DBR_READER_PAUSED,
    DBR_READER_STOPPING /* its read starts again later */
};

struct dbr_reader_lane {
    enum dbr_reader_state state;
    struct dbr_query_job *job;
    struct dbr_read_space *space;
    bool has_slot;
    uint64_t since;   /* in this state */
    uint64_t ticket;  /* PAUSED: the lowest one has the next turn */
    uint64_t long_us; /* of its past turns */
};

struct dbr_read_lanes {
    struct dbr_list spaces;
    size_t n_spaces;
    struct dbr_read_space first; /* needs no memory, so a job is never refused */
    struct dbr_reader_lane readers[DBR_READERS];
    unsigned n_busy;
    unsigned n_slots[DBR_READ_SLOT_KINDS];
    uint64_t floor_us; /* `used_us` of a namespace that has had its share */
    uint64_t tickets;
    struct dbr_read_queue done;
    struct dbr_read_queue large; /* done too */
};

void dbr_read_lanes_init(struct dbr_read_lanes *lanes);
/* No reader is busy. Destroys the jobs that are left. */
void dbr_read_lanes_finish(struct dbr_read_lanes *lanes);
/* No job is here, in any state. */
bool dbr_read_lanes_is_empty(const struct dbr_read_lanes *lanes);

void dbr_read_lanes_add(struct dbr_read_lanes *lanes, struct dbr_query_job *job,
                        uint64_t now);
/* From when dbr_read_lanes_start() has a job, if nothing else happens; or
 * DBR_READ_NEVER. */
uint64_t dbr_read_lanes_deadline(const struct dbr_read_lanes *lanes);
/* The job that the idle `reader` runs now, or NULL. */
struct dbr_query_job *dbr_read_lanes_start(struct dbr_read_lanes *lanes, size_t reader,
                                           uint64_t now);

enum dbr_read_verdict {
    DBR_READ_GO,    /* look again after DBR_READ_BUDGET_US */
    DBR_READ_PAUSE, /* look again when another long read has looked or ended */
    DBR_READ_STOP
};

/* The read of `reader` has run for DBR_READ_BUDGET_US since its start or its last look,
 * or is paused. */
enum dbr_read_verdict dbr_read_lanes_look(struct dbr_read_lanes *lanes, size_t reader,
                                          uint64_t now);
/* The read has ended. If it has failed after DBR_READ_STOP, its reply is destroyed, and
 * it starts again later. */
void dbr_read_lanes_end(struct dbr_read_lanes *lanes, size_t reader, uint64_t now);

/* Takes all jobs that are done or canceled, except those with a large result. They are
 * linked by `next`. */
struct dbr_query_job *dbr_read_lanes_take_done(struct dbr_read_lanes *lanes);
/* Takes the oldest job with a large result, or NULL. */
struct dbr_query_job *dbr_read_lanes_take_large(struct dbr_read_lanes *lanes);

#endif
