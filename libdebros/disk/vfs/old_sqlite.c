#define DBR_SQLITE_DEFINES_CALLS
#include "vfs/old_sqlite.h"

#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>

#include "base/alloc.h"
#include "base/check.h"
#include "os/library.h"
#include "os/mutex.h"
#include "vfs/sqlite_calls.h"

#define LIBRARY "libsqlite3.so.0"
#define INSTALL "install it (libsqlite3-0); "

#ifdef DBR_SYSTEM_SQLITE
#define IS_OWN true
#else
#define IS_OWN false
#endif

/* NOLINTBEGIN(bugprone-macro-parentheses,performance-no-int-to-ptr) */
#define OTHER_CALLS(X)                                                                   \
    DBR_SQLITE_SPECIAL_CALLS(X)                                                          \
    X(compileoption_used)                                                                \
    X(config)                                                                            \
    X(free) X(libversion_number) X(mprintf) X(vfs_find) X(vfs_register)

#define FIELD(name)                      __typeof__(sqlite3_##name) *name;
#define FIELD_ROW(kind, type, name, ...) FIELD(name)
static struct {
    DBR_SQLITE_CALLS(FIELD_ROW)
    OTHER_CALLS(FIELD)
} old;

static struct dbr_mutex lock = DBR_MUTEX_INIT;
static atomic_bool was_tried;
static atomic_bool is_loaded;
static bool has_allocator;
static char error[160];
static _Thread_local unsigned depth; /* of calls into the old library */

/* ---- Loading ----------------------------------------------------------------------- */

static bool refuse(void)
{
    (void)snprintf(error, sizeof(error),
                   "this build cannot load it, so use one from source on Linux");
    return false;
}

#ifdef DBR_LIBRARY_LOADS

static void *find(void *library, const char *name)
{
    void *function = dbr_library_find(library, name);
    if (function == NULL) {
        (void)snprintf(error, sizeof(error), INSTALL "it lacks %s()", name);
    }
    return function;
}

/* A program or a plugin with the static library can export our SQLite. */
static bool exports_own(void *scope)
{
    bool is_found = false;
#define LOOK(name)                                                                       \
    is_found |= dbr_library_find(scope, "sqlite3_" #name) == (void *)sqlite3_##name;
#define LOOK_ROW(kind, type, name, ...) LOOK(name)
    DBR_SQLITE_CALLS(LOOK_ROW)
    OTHER_CALLS(LOOK)
    return is_found;
}

static bool load(const sqlite3_mem_methods *allocator)
{
    const char *why = NULL;
    void *program = dbr_library_program();
    if (program == NULL) {
        return refuse();
    }
    /* The system's library would call those functions in the place of its own. */
    if (exports_own(program)) {
        (void)snprintf(error, sizeof(error),
                       "this program exports another one, so link it with "
                       "-Wl,--exclude-libs,libdebros.a");
        return false;
    }
    /* As the dynamic linker has chosen for the old program. */
    void *library = NULL;
    bool is_shared = (dbr_library_find(library, "sqlite3_libversion") != NULL &&
                      !exports_own(library)) ||
                     (library = dbr_library_loaded(LIBRARY)) != NULL;
    if (!is_shared && (library = dbr_library_load(&why, LIBRARY)) == NULL) {
        (void)snprintf(error, sizeof(error), INSTALL "%s", why);
        return false;
    }
#define FIND(name) old.name = (__typeof__(old.name))find(library, "sqlite3_" #name);
#define FIND_ROW(kind, type, name, ...) FIND(name)
    DBR_SQLITE_CALLS(FIND_ROW)
    OTHER_CALLS(FIND)
    if (error[0] != '\0') {
        return false;
    }
    /* With statistics, it would hold a global lock while the allocator pauses. */
    has_allocator = !is_shared && allocator != NULL &&
                    old.config(SQLITE_CONFIG_MEMSTATUS, 0) == SQLITE_OK &&
                    old.config(SQLITE_CONFIG_MALLOC, allocator) == SQLITE_OK;
    return true;
}

#else

static bool load(const sqlite3_mem_methods *allocator)
{
    (void)allocator;
    return refuse();
}

#endif

bool dbr_old_sqlite_load(const sqlite3_mem_methods *allocator)
{
    if (!IS_OWN && !was_tried) {
        dbr_mutex_lock(&lock);
        is_loaded = was_tried ? is_loaded : load(allocator);
        was_tried = true;
        dbr_mutex_unlock(&lock);
    }
    return is_loaded;
}

const char *dbr_old_sqlite_error(void)
{
    return was_tried && error[0] != '\0' ? error : NULL;
}

/* ---- Handles ----------------------------------------------------------------------- */

bool dbr_sqlite_is_old(const void *handle)
{
    /* To read `depth` in a shared library is a call. */
    return atomic_load_explicit(&is_loaded, memory_order_relaxed) &&
           (((uintptr_t)handle & 1) != 0 || depth > 0);
}

static void *mark(void *handle)
{
    return (void *)((uintptr_t)handle | (handle != NULL));
}

static void *unmark(uintptr_t handle)
{
    return (void *)(handle & ~(uintptr_t)1);
}

/* An argument as the old library takes it. */
#define RAW(x)                                                                           \
    _Generic((x),                                                                        \
        sqlite3 *: unmark((uintptr_t)(x)),                                               \
        sqlite3_stmt *: unmark((uintptr_t)(x)),                                          \
        sqlite3_value *: unmark((uintptr_t)(x)),                                         \
        const sqlite3_value *: unmark((uintptr_t)(x)),                                   \
        default: (x))

/* ---- A function for each row of the table ------------------------------------------ */

typedef int (*on_action)(void *, int, const char *, const char *, const char *,
                         const char *);
typedef void (*on_call)(sqlite3_context *, int, sqlite3_value **);
typedef void (*on_free)(void *);
typedef int (*on_progress)(void *);
typedef void (*on_result)(sqlite3_context *);
typedef int (*on_row)(void *, int, char **, char **);
typedef int (*on_trace)(unsigned, void *, void *, void *);
typedef void (*on_update)(void *, int, const char *, const char *, sqlite3_int64);

/* EACH(F, int, char) is F(int, a), F(char, b). */
#define EACH(F, ...)                                                                     \
    PICK(__VA_ARGS__, OF10, OF9, OF8, OF7, OF6, OF5, OF4, OF3, OF2, OF1, 0)(F, a,        \
                                                                            __VA_ARGS__)
#define PICK(a, b, c, d, e, f, g, h, i, j, which, ...) which
#define OF1(F, x, type)                                F(type, x)
#define OF2(F, x, type, ...)                           F(type, x), OF1(F, b, __VA_ARGS__)
#define OF3(F, x, type, ...)                           F(type, x), OF2(F, c, __VA_ARGS__)
#define OF4(F, x, type, ...)                           F(type, x), OF3(F, d, __VA_ARGS__)
#define OF5(F, x, type, ...)                           F(type, x), OF4(F, e, __VA_ARGS__)
#define OF6(F, x, type, ...)                           F(type, x), OF5(F, f, __VA_ARGS__)
#define OF7(F, x, type, ...)                           F(type, x), OF6(F, g, __VA_ARGS__)
#define OF8(F, x, type, ...)                           F(type, x), OF7(F, h, __VA_ARGS__)
#define OF9(F, x, type, ...)                           F(type, x), OF8(F, i, __VA_ARGS__)
#define OF10(F, x, type, ...)                          F(type, x), OF9(F, j, __VA_ARGS__)

#define PARAMETER(type, x)    type x
#define OWN_ARGUMENT(type, x) x
#define OLD_ARGUMENT(type, x) RAW(x)

#define KEEP_VOID(type)
#define KEEP_PLAIN(type)  type result =
#define KEEP_HANDLE(type) type result =
#define GIVE_VOID(change)
#define GIVE_PLAIN(change)  result
#define GIVE_HANDLE(change) change(result)

#define DEFINE(kind, type, name, ...)                                                    \
    __attribute__((noinline)) static type either_##name(EACH(PARAMETER, __VA_ARGS__))    \
    {                                                                                    \
        if (!dbr_sqlite_is_old(a)) {                                                     \
            KEEP_##kind(type) sqlite3_##name(EACH(OWN_ARGUMENT, __VA_ARGS__));           \
            return GIVE_##kind();                                                        \
        }                                                                                \
        depth++;                                                                         \
        KEEP_##kind(type) old.name(EACH(OLD_ARGUMENT, __VA_ARGS__));                     \
        depth--;                                                                         \
        return GIVE_##kind(mark);                                                        \
    }                                                                                    \
    /* Without the old library, this is a test and a jump. */                            \
    type dbr_sqlite3_##name(EACH(PARAMETER, __VA_ARGS__))                                \
    {                                                                                    \
        bool has_two = atomic_load_explicit(&is_loaded, memory_order_relaxed);           \
        KEEP_##kind(type) has_two ? either_##name(EACH(OWN_ARGUMENT, __VA_ARGS__))       \
                                  : sqlite3_##name(EACH(OWN_ARGUMENT, __VA_ARGS__));     \
        return GIVE_##kind();                                                            \
    }
DBR_SQLITE_CALLS(DEFINE)
/* NOLINTEND(bugprone-macro-parentheses,performance-no-int-to-ptr) */

/* ---- The others -------------------------------------------------------------------- */

/* A VFS is an item of its library's list, so the old library needs a copy. */
static int register_copy(const char *name)
{
    int rc = SQLITE_OK;
    dbr_mutex_lock(&lock);
    if (old.vfs_find(name) == NULL) {
        const sqlite3_vfs *own = sqlite3_vfs_find(name);
        sqlite3_mutex *list = sqlite3_mutex_alloc(SQLITE_MUTEX_STATIC_MAIN);
        sqlite3_mutex_enter(list);
        sqlite3_vfs *copy = dbr_memdup(own, sizeof(*own));
        sqlite3_mutex_leave(list);
        rc = copy != NULL ? old.vfs_register(copy, 0) : SQLITE_NOMEM;
        dbr_free(rc == SQLITE_OK ? NULL : copy);
    }
    dbr_mutex_unlock(&lock);
    return rc;
}

int dbr_sqlite3_vfs_unregister(sqlite3_vfs *vfs)
{
    sqlite3_vfs *copy = is_loaded && vfs->zName != NULL ? old.vfs_find(vfs->zName) : NULL;
    if (copy != NULL) {
        (void)old.vfs_unregister(copy);
        dbr_free(copy);
    }
    return sqlite3_vfs_unregister(vfs);
}

int dbr_sqlite3_open_v2(const char *path, sqlite3 **out, int flags, const char *vfs)
{
    if ((flags & DBR_OPEN_OLD_SQLITE) == 0 && !dbr_sqlite_is_old(NULL)) {
        return sqlite3_open_v2(path, out, flags, vfs);
    }
    sqlite3 *sql = NULL;
    int rc = register_copy(vfs);
    depth++;
    rc =
        rc == SQLITE_OK ? old.open_v2(path, &sql, flags & ~DBR_OPEN_OLD_SQLITE, vfs) : rc;
    depth--;
    *out = mark(sql);
    return rc;
}

int dbr_sqlite3_prepare_v3(sqlite3 *sql, const char *text, int len, unsigned flags,
                           sqlite3_stmt **out, const char **tail)
{
    if (!dbr_sqlite_is_old(sql)) {
        return sqlite3_prepare_v3(sql, text, len, flags, out, tail);
    }
    depth++;
    int rc = old.prepare_v3(RAW(sql), text, len, flags, out, tail);
    depth--;
    *out = mark(*out);
    return rc;
}

int dbr_sqlite3_prepare_v2(sqlite3 *sql, const char *text, int len, sqlite3_stmt **out,
                           const char **tail)
{
    return dbr_sqlite3_prepare_v3(sql, text, len, 0, out, tail);
}

#define OF(handle, name) (dbr_sqlite_is_old(handle) ? old.name : sqlite3_##name)

int dbr_sqlite3_db_config(sqlite3 *sql, int op, ...)
{
    va_list args;
    int rc = SQLITE_OK;
    dbr_assert(op != SQLITE_DBCONFIG_MAINDBNAME);
    va_start(args, op);
    if (op == SQLITE_DBCONFIG_LOOKASIDE) {
        void *memory = va_arg(args, void *);
        int size = va_arg(args, int);
        rc = OF(sql, db_config)(RAW(sql), op, memory, size, va_arg(args, int));
    } else {
        int value = va_arg(args, int);
        rc = OF(sql, db_config)(RAW(sql), op, value, va_arg(args, int *));
    }
    va_end(args);
    return rc;
}

int dbr_sqlite3_vtab_config(sqlite3 *sql, int op, ...)
{
    dbr_assert(op != SQLITE_VTAB_CONSTRAINT_SUPPORT); /* only it has an argument */
    return OF(sql, vtab_config)(RAW(sql), op);
}

sqlite3_file *dbr_sqlite3_database_file_object(const char *name)
{
    return OF(NULL, database_file_object)(name);
}

sqlite3_str *dbr_sqlite3_str_new(sqlite3 *sql)
{
    return sqlite3_str_new(dbr_sqlite_is_old(sql) ? NULL : sql);
}

int dbr_sqlite_version(const void *handle)
{
    return OF(handle, libversion_number)();
}

bool dbr_sqlite_is_shared(const void *handle)
{
    return dbr_sqlite_is_old(handle) && !has_allocator;
}

bool dbr_sqlite_has_option(const void *handle, const char *name)
{
    return OF(handle, compileoption_used)(name) != 0;
}

void dbr_sqlite_set_table_error(sqlite3_vtab *table, const char *text)
{
    OF(NULL, free)(table->zErrMsg);
    table->zErrMsg = OF(NULL, mprintf)("%s", text);
}
