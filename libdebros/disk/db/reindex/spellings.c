#include "db/reindex/spellings.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define REAL_SIZE 32
#define MAX_STEPS 64 /* fewer doubles lie within half a unit of the 15th digit */

bool dbr_spellings_differ(sqlite3_stmt *row, int column, bool has_trigrams)
{
    if (sqlite3_column_type(row, column) == SQLITE_FLOAT) {
        char text[REAL_SIZE];
        double value = sqlite3_column_double(row, column);
        (void)snprintf(text, sizeof(text), "%.15g", value);
        return strtod(text, NULL) != value;
    }
    const char *text =
        has_trigrams ? (const char *)sqlite3_column_text(row, column) : NULL;
    return text != NULL && strlen(text) < (size_t)sqlite3_column_bytes(row, column);
}

/* The text of the nearest double that has another one. */
static void round_other_way(char out[REAL_SIZE], double value)
{
    char own[REAL_SIZE];
    double near[] = {value, value};
    (void)sqlite3_snprintf(REAL_SIZE, own, "%!.15g", value);
    for (int i = 0; i < 2 * MAX_STEPS; i++) {
        near[i % 2] = nextafter(near[i % 2], i % 2 == 0 ? -HUGE_VAL : HUGE_VAL);
        if (strcmp(sqlite3_snprintf(REAL_SIZE, out, "%!.15g", near[i % 2]), own) != 0) {
            return;
        }
    }
}

int dbr_spellings_bind(sqlite3_stmt *to, sqlite3_stmt *row, int column,
                       enum dbr_spelling spelling)
{
    char real[REAL_SIZE];
    const char *text = real;
    if (spelling == DBR_SPELLING_OWN) {
        return sqlite3_bind_value(to, column + 1, sqlite3_column_value(row, column));
    }
    if (sqlite3_column_type(row, column) != SQLITE_FLOAT) {
        text = (const char *)sqlite3_column_text(row, column);
    } else if (spelling == DBR_SPELLING_OLD) {
        round_other_way(real, sqlite3_column_double(row, column));
    } else {
        (void)sqlite3_snprintf(REAL_SIZE, real, "%!.17g",
                               sqlite3_column_double(row, column));
    }
    char *copy = text != NULL ? sqlite3_mprintf("%s", text) : NULL;
    return copy != NULL ? sqlite3_bind_text(to, column + 1, copy, -1, sqlite3_free)
                        : SQLITE_NOMEM;
}
