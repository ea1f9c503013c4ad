/* The virtual tables of catalog.h. No table of a user can have their names. */
#ifndef DBR_DB_REWRITE_CATALOG_TABLES_H
#define DBR_DB_REWRITE_CATALOG_TABLES_H

#include <sqlite3.h>

#define DBR_CATALOG_SCHEMA      "sqlite_user_schema"
#define DBR_CATALOG_TEMP_SCHEMA "sqlite_user_temp_schema"
#define DBR_CATALOG_STAT1       "sqlite_user_stat1"
#define DBR_CATALOG_TABLE_LIST  "sqlite_user_table_list"

/* SQLite's code. */
int dbr_catalog_tables_add(sqlite3 *sql);

#endif
