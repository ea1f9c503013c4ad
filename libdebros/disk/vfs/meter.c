#include "vfs/meter.h"

#include <sqlite3.h>
#include <stdatomic.h>
#include <stddef.h>

#include "os/library.h"
#include "vfs/old_sqlite.h"

static _Thread_local struct dbr_meter *current;
/* To read `current` in a shared library is a call, and SQLite allocates very often. */
static atomic_uint n_meters;

void dbr_meter_begin(struct dbr_meter *meter)
{
    current = meter;
    atomic_fetch_add_explicit(&n_meters, 1, memory_order_relaxed);
}

void dbr_meter_end(void)
{
    current = NULL;
    atomic_fetch_sub_explicit(&n_meters, 1, memory_order_relaxed);
}

static bool has_meters(void)
{
    return atomic_load_explicit(&n_meters, memory_order_relaxed) != 0;
}

/* ---- Memory ------------------------------------------------------------------------ */

static sqlite3_mem_methods plain; /* never changes after install() */
static sqlite3_mem_methods counting;
static atomic_bool is_in_use;

static bool may_allocate(struct dbr_meter *meter, int64_t bytes)
{
    if ((uintptr_t)__builtin_frame_address(0) < meter->stack_floor) {
        meter->ops->is_too_deep(meter);
        return false;
    }
    meter->allocated += bytes;
    meter->until_look -= bytes > meter->least ? bytes : meter->least;
    if (meter->until_look >= 0 && bytes <= meter->large &&
        meter->memory + bytes <= meter->memory_mark) {
        return true;
    }
    /* An allocator of the program may call ours, and not start(). */
    atomic_store(&is_in_use, true);
    return meter->ops->may_allocate(meter, bytes);
}

__attribute__((noinline)) static void *count_allocation(int size)
{
    struct dbr_meter *meter = current;
    if (meter == NULL) {
        return plain.xMalloc(size);
    }
    void *block = may_allocate(meter, size) ? plain.xMalloc(size) : NULL;
    if (block != NULL) {
        meter->memory += plain.xSize(block);
    }
    return block;
}

static void *allocate(int size)
{
    return has_meters() ? count_allocation(size) : plain.xMalloc(size);
}

static void *reallocate(void *block, int size)
{
    struct dbr_meter *meter = current;
    if (meter == NULL) {
        return plain.xRealloc(block, size);
    }
    int before = plain.xSize(block);
    if (size > before && !may_allocate(meter, size - before)) {
        return NULL;
    }
    void *moved = plain.xRealloc(block, size);
    if (moved != NULL) {
        meter->memory += plain.xSize(moved) - before;
    }
    return moved;
}

__attribute__((noinline)) static void count_release(void *block)
{
    struct dbr_meter *meter = current;
    if (meter != NULL) {
        meter->memory -= plain.xSize(block);
    }
    plain.xFree(block);
}

static void release(void *block)
{
    if (has_meters()) {
        count_release(block);
    } else {
        plain.xFree(block);
    }
}

/* SQLite calls this only if the allocator is still ours when it starts. */
static int start(void *data)
{
    atomic_store(&is_in_use, true);
    return plain.xInit(data);
}

/* It does not start SQLite, so the program can still configure it. */
__attribute__((constructor)) static void install(void)
{
    if (sqlite3_config(SQLITE_CONFIG_GETMALLOC, &plain) != SQLITE_OK) {
        return;
    }
    counting = plain;
    counting.xMalloc = allocate;
    counting.xRealloc = reallocate;
    counting.xFree = release;
    counting.xInit = start;
    if (sqlite3_config(SQLITE_CONFIG_MALLOC, &counting) == SQLITE_OK) {
        /* SQLite keeps calling the allocator after a dlclose() of the file that holds
         * this code. That file can also be a plugin with the static library. */
        dbr_library_pin(&plain);
    }
}

bool dbr_meter_load_old_sqlite(void)
{
    return dbr_old_sqlite_load(counting.xMalloc != NULL ? &counting : NULL);
}

bool dbr_meter_counts_memory(void)
{
    return atomic_load_explicit(&is_in_use, memory_order_relaxed);
}

/* ---- Files ------------------------------------------------------------------------- */

bool dbr_meter_may_spill(uint64_t bytes)
{
    struct dbr_meter *meter = current;
    return meter == NULL || meter->ops->may_spill(meter, (int64_t)bytes);
}

void dbr_meter_add_temp(int64_t bytes)
{
    struct dbr_meter *meter = current;
    if (meter != NULL) {
        meter->temp += bytes;
    }
}

struct dbr_spill *dbr_meter_spill(void)
{
    struct dbr_meter *meter = current;
    return meter != NULL ? meter->spill : NULL;
}

bool dbr_meter_may_write(uint32_t n_pages, uint32_t number)
{
    struct dbr_meter *meter = current;
    return meter == NULL || meter->ops->may_write(meter, n_pages, number);
}
