/* Counts what SQLite takes for the statement that a thread runs: memory, temporary files
 * and new pages. SQLite does not say for which connection it allocates or writes, so the
 * meter belongs to the thread. db/usage.h decides what is too much.
 *
 * Memory is counted by an allocator around that of SQLite. It is set when the library is
 * loaded, because SQLite takes no other one after its first use. It adds nothing to a
 * block, so any thread can free any block, and the program's own connections work as
 * before. */
#ifndef DBR_VFS_METER_H
#define DBR_VFS_METER_H

#include <stdbool.h>
#include <stdint.h>

struct dbr_meter;
struct dbr_spill;

/* SQLite holds its locks meanwhile: these functions must not allocate with it. If one
 * returns false, the allocation or the write fails. */
struct dbr_meter_ops {
    /* `bytes` more would pass `memory_mark`, or `large`, or `until_look` is used up. */
    bool (*may_allocate)(struct dbr_meter *meter, int64_t bytes);
    /* An allocation below `stack_floor` has failed. */
    void (*is_too_deep)(struct dbr_meter *meter);
    bool (*may_spill)(struct dbr_meter *meter, int64_t bytes);
    /* The database has `n_pages`, and SQLite writes the page `number`. */
    bool (*may_write)(struct dbr_meter *meter, uint32_t n_pages, uint32_t number);
};

/* In bytes. What a statement gives back of earlier ones counts too, so `memory` and
 * `temp` can be negative. */
struct dbr_meter {
    const struct dbr_meter_ops *ops;
    int64_t memory;
    int64_t memory_mark;
    int64_t allocated;     /* ever */
    int64_t until_look;    /* each allocation takes from it, and nothing gives back */
    int64_t least;         /* that one takes */
    int64_t large;         /* for one block */
    uintptr_t stack_floor; /* an address; the stack grows downwards */
    int64_t temp;
    struct dbr_spill *spill; /* where temporary files count too; may be NULL */
};

/* Between these two, `meter` counts for this thread. */
void dbr_meter_begin(struct dbr_meter *meter);
void dbr_meter_end(void);
/* False: the program has started SQLite before it loaded this library, or has replaced
 * the allocator. Valid once a VFS exists. */
bool dbr_meter_counts_memory(void);
/* dbr_old_sqlite_load() with this allocator. */
bool dbr_meter_load_old_sqlite(void);

/* For the files. Without a meter, everything is allowed. */
bool dbr_meter_may_spill(uint64_t bytes);
void dbr_meter_add_temp(int64_t bytes);
struct dbr_spill *dbr_meter_spill(void); /* may be NULL */
bool dbr_meter_may_write(uint32_t n_pages, uint32_t number);

#endif
