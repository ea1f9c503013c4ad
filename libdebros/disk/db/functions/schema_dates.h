/* What the text of a schema does with dates: a pure look at its words, the same on every
 * replica. An index or a stored column on the current time would hold what nobody finds
 * again; this machine's time zone is another one elsewhere. */
#ifndef DBR_DB_FUNCTIONS_SCHEMA_DATES_H
#define DBR_DB_FUNCTIONS_SCHEMA_DATES_H

#include <stdbool.h>
#include <stdint.h>

/* Which date functions a connection needs so that no row brings the current time into an
 * index: see dates.h. */
enum dbr_dates_mode {
    DBR_DATES_OURS,     /* no index has a date */
    DBR_DATES_INDEXED,  /* one has, or a generated column */
    DBR_DATES_MODIFIED, /* one has, with a modifier such as 'start of month' */
    DBR_DATES_SQLITE    /* the same, where only the leader runs statements */
};

enum dbr_date_function {
    DBR_DATE_DATE,
    DBR_DATE_TIME,
    DBR_DATE_DATETIME,
    DBR_DATE_JULIANDAY,
    DBR_DATE_STRFTIME,
    DBR_DATE_UNIXEPOCH,
    DBR_DATE_FUNCTIONS
};

const char *dbr_date_name(enum dbr_date_function function);

/* The number of the argument that is the time, from 0. Modifiers follow it. */
static inline int dbr_date_time_at(enum dbr_date_function function)
{
    return function == DBR_DATE_STRFTIME ? 1 : 0;
}

#define DBR_DATE_ALL_FORMS ((1u << 2 * DBR_DATE_FUNCTIONS) - 1)

/* A function has two forms: with and without modifiers. Returns the bit of one. */
static inline unsigned dbr_date_form(enum dbr_date_function function, int argc)
{
    return (argc > dbr_date_time_at(function) + 1 ? 2u : 1u) << (2 * (unsigned)function);
}

struct dbr_schema_dates {
    enum dbr_dates_mode mode;
    unsigned kept;    /* the forms that an index or generated column has */
    bool is_local;    /* a modifier means this machine's time zone */
    bool keeps_local; /* an index or generated column has such a modifier */
    bool is_current;  /* an index or generated column has the current time */
};

/* `sql`: a statement; others than CREATE TABLE, INDEX and TRIGGER and ALTER TABLE have no
 * dates that matter. Where each replica runs the statement, it must agree with older
 * versions: then it misses a quoted function, and all behind a byte order mark. */
void dbr_schema_dates(const char *sql, uint32_t feature_level,
                      struct dbr_schema_dates *out);
/* The forms that a statement of any kind calls with 'subsec'. */
struct dbr_subsec_forms {
    unsigned certain;  /* the text is an argument */
    unsigned possible; /* also: a modifier is computed, or the text stands elsewhere */
};

struct dbr_subsec_forms dbr_schema_subsec(const char *sql);
/* 'subsec' or 'subsecond'. */
bool dbr_date_is_subsec(const char *text);
/* 'now' and what else stands for it. */
bool dbr_schema_is_now(const char *text);

#endif
