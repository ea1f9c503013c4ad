/* A transaction as a text, with a statement on each line. A line such as
 * "@stream.trim orders -" is a command: digits are an integer, and "-" is NULL. */
#ifndef DBR_TEST_STREAM_SCRIPT_H
#define DBR_TEST_STREAM_SCRIPT_H

#include <stdlib.h>

#include "base/check.h"
#include "command/streams.h"

#define STREAM_SCRIPT_LINES 16

static inline debros_statement stream_script_line(struct dbr_arena *arena, char *line)
{
    if (line[0] != '@') {
        return (debros_statement){.sql = line};
    }
    char *rest = NULL;
    char *word = strtok_r(line, " ", &rest);
    debros_value *params = dbr_arena_calloc(arena, DBR_COMMAND_PARAMS, sizeof(*params));
    debros_statement s = {DBR_COMMAND(dbr_command_named(dbr_bytes_str(word))), params, 0};
    for (; (word = strtok_r(NULL, " ", &rest)) != NULL; s.n_params++) {
        dbr_assert(s.n_params < DBR_COMMAND_PARAMS);
        if (strspn(word, "0123456789") == strlen(word)) {
            params[s.n_params] = dbr_sql_integer(strtoull(word, NULL, 10));
        } else if (strcmp(word, "-") != 0) {
            params[s.n_params] = dbr_sql_text(word);
        }
    }
    return s;
}

static inline debros_statement *stream_script(size_t *n, struct dbr_arena *arena,
                                              const char *text)
{
    debros_statement *all = dbr_arena_calloc(arena, STREAM_SCRIPT_LINES, sizeof(*all));
    char *rest = NULL;
    char *line = strtok_r(dbr_arena_strdup(arena, text), "\n", &rest);
    for (*n = 0; line != NULL; line = strtok_r(NULL, "\n", &rest)) {
        dbr_assert(*n < STREAM_SCRIPT_LINES);
        all[(*n)++] = stream_script_line(arena, line);
    }
    return all;
}

#endif
