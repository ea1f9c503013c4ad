/* The functions of SQLite that can go to either library (old_sqlite.h). This header gives
 * their calls to old_sqlite.c. The build puts it before each file above vfs/, and
 * test/tidy finds a function that it lacks. */
#ifndef DBR_VFS_SQLITE_CALLS_H
#define DBR_VFS_SQLITE_CALLS_H

#include <sqlite3.h>

/* The kind of the result, its type, the name, and the types of the arguments. The first
 * argument says which library it is. */
#define DBR_SQLITE_CALLS(X)                                                              \
    X(PLAIN, void *, aggregate_context, sqlite3_context *, int)                          \
    X(PLAIN, int, bind_blob, sqlite3_stmt *, int, const void *, int, on_free)            \
    X(PLAIN, int, bind_blob64, sqlite3_stmt *, int, const void *, sqlite3_uint64,        \
      on_free)                                                                           \
    X(PLAIN, int, bind_double, sqlite3_stmt *, int, double)                              \
    X(PLAIN, int, bind_int, sqlite3_stmt *, int, int)                                    \
    X(PLAIN, int, bind_int64, sqlite3_stmt *, int, sqlite3_int64)                        \
    X(PLAIN, int, bind_null, sqlite3_stmt *, int)                                        \
    X(PLAIN, int, bind_parameter_count, sqlite3_stmt *)                                  \
    X(PLAIN, const char *, bind_parameter_name, sqlite3_stmt *, int)                     \
    X(PLAIN, int, bind_pointer, sqlite3_stmt *, int, void *, const char *, on_free)      \
    X(PLAIN, int, bind_text, sqlite3_stmt *, int, const char *, int, on_free)            \
    X(PLAIN, int, bind_text64, sqlite3_stmt *, int, const char *, sqlite3_uint64,        \
      on_free, unsigned char)                                                            \
    X(PLAIN, int, bind_value, sqlite3_stmt *, int, const sqlite3_value *)                \
    X(PLAIN, int, bind_zeroblob, sqlite3_stmt *, int, int)                               \
    X(PLAIN, int, busy_timeout, sqlite3 *, int)                                          \
    X(PLAIN, int, changes, sqlite3 *)                                                    \
    X(PLAIN, sqlite3_int64, changes64, sqlite3 *)                                        \
    X(PLAIN, int, clear_bindings, sqlite3_stmt *)                                        \
    X(PLAIN, int, close, sqlite3 *)                                                      \
    X(PLAIN, const void *, column_blob, sqlite3_stmt *, int)                             \
    X(PLAIN, int, column_bytes, sqlite3_stmt *, int)                                     \
    X(PLAIN, int, column_count, sqlite3_stmt *)                                          \
    X(PLAIN, const char *, column_decltype, sqlite3_stmt *, int)                         \
    X(PLAIN, double, column_double, sqlite3_stmt *, int)                                 \
    X(PLAIN, int, column_int, sqlite3_stmt *, int)                                       \
    X(PLAIN, sqlite3_int64, column_int64, sqlite3_stmt *, int)                           \
    X(PLAIN, const char *, column_name, sqlite3_stmt *, int)                             \
    X(PLAIN, const unsigned char *, column_text, sqlite3_stmt *, int)                    \
    X(PLAIN, int, column_type, sqlite3_stmt *, int)                                      \
    X(HANDLE, sqlite3_value *, column_value, sqlite3_stmt *, int)                        \
    X(HANDLE, sqlite3 *, context_db_handle, sqlite3_context *)                           \
    X(PLAIN, int, create_function, sqlite3 *, const char *, int, int, void *, on_call,   \
      on_call, on_result)                                                                \
    X(PLAIN, int, create_function_v2, sqlite3 *, const char *, int, int, void *,         \
      on_call, on_call, on_result, on_free)                                              \
    X(PLAIN, int, create_module, sqlite3 *, const char *, const sqlite3_module *,        \
      void *)                                                                            \
    X(PLAIN, int, create_window_function, sqlite3 *, const char *, int, int, void *,     \
      on_call, on_result, on_result, on_call, on_free)                                   \
    X(PLAIN, int, data_count, sqlite3_stmt *)                                            \
    X(PLAIN, const char *, db_filename, sqlite3 *, const char *)                         \
    X(HANDLE, sqlite3 *, db_handle, sqlite3_stmt *)                                      \
    X(PLAIN, int, db_status, sqlite3 *, int, int *, int *, int)                          \
    X(PLAIN, int, declare_vtab, sqlite3 *, const char *)                                 \
    X(PLAIN, int, errcode, sqlite3 *)                                                    \
    X(PLAIN, const char *, errmsg, sqlite3 *)                                            \
    X(PLAIN, int, exec, sqlite3 *, const char *, on_row, void *, char **)                \
    X(PLAIN, int, extended_errcode, sqlite3 *)                                           \
    X(PLAIN, int, extended_result_codes, sqlite3 *, int)                                 \
    X(PLAIN, int, file_control, sqlite3 *, const char *, int, void *)                    \
    X(PLAIN, int, finalize, sqlite3_stmt *)                                              \
    X(PLAIN, int, get_autocommit, sqlite3 *)                                             \
    X(PLAIN, sqlite3_int64, last_insert_rowid, sqlite3 *)                                \
    X(PLAIN, int, limit, sqlite3 *, int, int)                                            \
    X(HANDLE, sqlite3_stmt *, next_stmt, sqlite3 *, sqlite3_stmt *)                      \
    X(VOID, void, progress_handler, sqlite3 *, int, on_progress, void *)                 \
    X(PLAIN, int, reset, sqlite3_stmt *)                                                 \
    X(VOID, void, result_blob, sqlite3_context *, const void *, int, on_free)            \
    X(VOID, void, result_blob64, sqlite3_context *, const void *, sqlite3_uint64,        \
      on_free)                                                                           \
    X(VOID, void, result_double, sqlite3_context *, double)                              \
    X(VOID, void, result_error, sqlite3_context *, const char *, int)                    \
    X(VOID, void, result_error_code, sqlite3_context *, int)                             \
    X(VOID, void, result_error_nomem, sqlite3_context *)                                 \
    X(VOID, void, result_error_toobig, sqlite3_context *)                                \
    X(VOID, void, result_int, sqlite3_context *, int)                                    \
    X(VOID, void, result_int64, sqlite3_context *, sqlite3_int64)                        \
    X(VOID, void, result_text, sqlite3_context *, const char *, int, on_free)            \
    X(VOID, void, result_text64, sqlite3_context *, const char *, sqlite3_uint64,        \
      on_free, unsigned char)                                                            \
    X(VOID, void, result_value, sqlite3_context *, sqlite3_value *)                      \
    X(PLAIN, int, set_authorizer, sqlite3 *, on_action, void *)                          \
    X(VOID, void, set_last_insert_rowid, sqlite3 *, sqlite3_int64)                       \
    X(PLAIN, const char *, sql, sqlite3_stmt *)                                          \
    X(PLAIN, int, step, sqlite3_stmt *)                                                  \
    X(PLAIN, int, stmt_busy, sqlite3_stmt *)                                             \
    X(PLAIN, int, stmt_isexplain, sqlite3_stmt *)                                        \
    X(PLAIN, int, stmt_readonly, sqlite3_stmt *)                                         \
    X(PLAIN, int, stmt_status, sqlite3_stmt *, int, int)                                 \
    X(PLAIN, int, system_errno, sqlite3 *)                                               \
    X(PLAIN, int, table_column_metadata, sqlite3 *, const char *, const char *,          \
      const char *, const char **, const char **, int *, int *, int *)                   \
    X(PLAIN, sqlite3_int64, total_changes64, sqlite3 *)                                  \
    X(PLAIN, int, trace_v2, sqlite3 *, unsigned, on_trace, void *)                       \
    X(PLAIN, int, txn_state, sqlite3 *, const char *)                                    \
    X(PLAIN, void *, update_hook, sqlite3 *, on_update, void *)                          \
    X(PLAIN, void *, user_data, sqlite3_context *)                                       \
    X(PLAIN, const void *, value_blob, sqlite3_value *)                                  \
    X(PLAIN, int, value_bytes, sqlite3_value *)                                          \
    X(PLAIN, double, value_double, sqlite3_value *)                                      \
    X(PLAIN, sqlite3_int64, value_int64, sqlite3_value *)                                \
    X(PLAIN, int, value_numeric_type, sqlite3_value *)                                   \
    X(PLAIN, const unsigned char *, value_text, sqlite3_value *)                         \
    X(PLAIN, int, value_type, sqlite3_value *)                                           \
    X(PLAIN, int, wal_checkpoint_v2, sqlite3 *, const char *, int, int *, int *)

/* These need code of their own. */
#define DBR_SQLITE_SPECIAL_CALLS(X)                                                      \
    X(database_file_object)                                                              \
    X(db_config)                                                                         \
    X(open_v2)                                                                           \
    X(prepare_v2)                                                                        \
    X(prepare_v3)                                                                        \
    X(str_new)                                                                           \
    X(vfs_unregister)                                                                    \
    X(vtab_config)

#ifdef DBR_SQLITE_DEFINES_CALLS
#define DBR_SQLITE_NAME(name) __typeof__(sqlite3_##name) dbr_sqlite3_##name;
#elif defined(__APPLE__) /* its symbols begin with an underscore */
#define DBR_SQLITE_NAME(name)                                                            \
    __typeof__(sqlite3_##name) sqlite3_##name __asm__("_dbr_sqlite3_" #name);
#else
#define DBR_SQLITE_NAME(name)                                                            \
    __typeof__(sqlite3_##name) sqlite3_##name __asm__("dbr_sqlite3_" #name);
#endif
#define DBR_SQLITE_ROW(kind, type, name, ...) DBR_SQLITE_NAME(name)
/* NOLINTBEGIN(readability-redundant-declaration) */
DBR_SQLITE_CALLS(DBR_SQLITE_ROW)
DBR_SQLITE_SPECIAL_CALLS(DBR_SQLITE_NAME)
/* NOLINTEND(readability-redundant-declaration) */

#endif
