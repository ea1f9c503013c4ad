#include "db/functions/schema_dates.h"

#include <string.h>
#include <strings.h>

#include "command/feature_gates.h"
#include "command/token.h"

#define DEPTH_MAX 100 /* of parentheses that are looked into */
#define TEXT_MAX  16  /* of a literal that means something here */

/* One call of a date function, or any other parenthesis. */
struct frame {
    bool is_date;
    bool is_kept;    /* what it gives is stored: in an index, a generated column */
    bool is_literal; /* the present argument is one string and nothing else */
    enum dbr_date_function function;
    int n_args;      /* finished */
    int n_tokens;    /* of the present argument */
    bool is_now;
    bool has_subsec;
    bool has_computed; /* modifier */
    char text[TEXT_MAX];
};

struct scan {
    const char *at;             /* behind the last token */
    struct dbr_sql_token token; /* the last one */
    char text[TEXT_MAX];        /* a string without its quotes; "" when it is longer */
    struct frame frames[DEPTH_MAX];
    int depth;
    struct dbr_subsec_forms subsec;
    size_t n_loose; /* texts 'subsec' that are not an argument of a date function */
    bool is_exact;  /* see dbr_schema_dates() */
    struct dbr_schema_dates *out;
};

/* ---- Words ---------------------------------------------------------------------------
 */

/* SQLite takes both kinds of quotes for texts. */
static bool is_string(struct dbr_sql_token token)
{
    return *token.at == '\'' || *token.at == '"';
}

static struct dbr_sql_token peek(const struct scan *s)
{
    return dbr_sql_token_exact(s->is_exact ? dbr_sql_token(s->at).at : s->at);
}

/* False: the text has ended. */
static bool next_token(struct scan *s)
{
    struct dbr_sql_token token = peek(s);
    s->token = token;
    s->at = token.at + token.len;
    s->text[0] = '\0';
    if (is_string(token) && token.len >= 2 && token.len - 2 < TEXT_MAX) {
        memcpy(s->text, token.at + 1, token.len - 2);
        s->text[token.len - 2] = '\0';
    }
    return token.type != DBR_TOKEN_END;
}

/* `word` has any case. */
static bool is_word(struct dbr_sql_token token, const char *word)
{
    return token.len == strlen(word) && strncasecmp(token.at, word, token.len) == 0;
}

/* Moves behind the word, if it is the next one. */
static bool take_word(struct scan *s, const char *word)
{
    struct dbr_sql_token token = peek(s);
    if (!is_word(token, word)) {
        return false;
    }
    s->at = token.at + token.len;
    return true;
}

/* ---- Calls ----------------------------------------------------------------------------
 */

const char *dbr_date_name(enum dbr_date_function function)
{
    static const char *const names[DBR_DATE_FUNCTIONS] = {
        "date", "time", "datetime", "julianday", "strftime", "unixepoch"};
    return names[function];
}

bool dbr_date_is_subsec(const char *text)
{
    return (text[0] | 0x20) == 's' &&
           (strcasecmp(text, "subsec") == 0 || strcasecmp(text, "subsecond") == 0);
}

bool dbr_schema_is_now(const char *text)
{
    return strcasecmp(text, "now") == 0 || dbr_date_is_subsec(text);
}

static void end_argument(struct scan *s, struct frame *frame)
{
    bool is_text = frame->n_tokens == 1 && frame->is_literal;
    if (frame->is_date && frame->n_tokens > 0) {
        int time_at = dbr_date_time_at(frame->function);
        if (is_text && dbr_date_is_subsec(frame->text)) {
            frame->has_subsec = true;
            s->n_loose--;
        }
        frame->has_computed |= !is_text && frame->n_args > time_at;
        if (frame->n_args == time_at) {
            frame->is_now = is_text && dbr_schema_is_now(frame->text);
        } else if (frame->n_args > time_at && is_text &&
                   (strcasecmp(frame->text, "localtime") == 0 ||
                    strcasecmp(frame->text, "utc") == 0)) {
            s->out->is_local = true;
            s->out->keeps_local |= frame->is_kept;
        }
    }
    frame->n_args += frame->n_tokens > 0;
    frame->n_tokens = 0;
}

static void end_call(struct scan *s)
{
    struct frame *frame = &s->frames[s->depth - 1];
    end_argument(s, frame);
    if (frame->has_subsec || frame->has_computed) {
        unsigned form = dbr_date_form(frame->function, frame->n_args);
        s->subsec.certain |= frame->has_subsec ? form : 0;
        s->subsec.possible |= form;
    }
    if (frame->is_date && frame->is_kept) {
        int time_at = dbr_date_time_at(frame->function);
        bool is_modified = frame->n_args > time_at + 1;
        enum dbr_dates_mode mode = is_modified ? DBR_DATES_MODIFIED : DBR_DATES_INDEXED;
        s->out->mode = mode > s->out->mode ? mode : s->out->mode;
        s->out->kept |= dbr_date_form(frame->function, frame->n_args);
        s->out->is_current =
            s->out->is_current || frame->is_now || frame->n_args <= time_at;
    }
    s->depth--;
}

/* DBR_DATE_FUNCTIONS: the token names none of them. */
static enum dbr_date_function date_function(const struct scan *s, bool may_be_quoted)
{
    struct dbr_sql_token name = s->token;
    if (may_be_quoted && name.type == DBR_TOKEN_QUOTED && name.len >= 2) {
        name = (struct dbr_sql_token){DBR_TOKEN_WORD, name.at + 1, name.len - 2};
    }
    enum dbr_date_function function = DBR_DATE_DATE;
    while (function < DBR_DATE_FUNCTIONS && !is_word(name, dbr_date_name(function))) {
        function++;
    }
    return function;
}

static bool is_clock(const struct scan *s)
{
    return is_word(s->token, "CURRENT_TIMESTAMP") || is_word(s->token, "CURRENT_DATE") ||
           is_word(s->token, "CURRENT_TIME");
}

static bool begins_query(const struct scan *s)
{
    return is_word(s->token, "SELECT") || is_word(s->token, "WITH") ||
           is_word(s->token, "VALUES");
}

/* `is_table`: what stands in parentheses behind AS is a generated column. */
static void look_at_text(struct scan *s, bool is_kept, bool is_table)
{
    struct frame outside = {.is_kept = is_kept};
    enum dbr_date_function function = DBR_DATE_FUNCTIONS; /* of the word before */
    bool is_as = false;
    bool is_on = false; /* so a table follows, and ORMs quote its name */
    int too_deep = 0;
    while (next_token(s)) {
        struct frame *frame = s->depth > 0 ? &s->frames[s->depth - 1] : &outside;
        char c = s->token.type == DBR_TOKEN_SIGN ? *s->token.at : '\0';
        if (c == '(' && (too_deep > 0 || s->depth == DEPTH_MAX)) {
            too_deep++;
        } else if (c == ')' && too_deep > 0) {
            too_deep--;
        } else if (c == '(') {
            frame->n_tokens++;
            frame->is_literal = false;
            s->frames[s->depth++] =
                (struct frame){.is_date = function != DBR_DATE_FUNCTIONS,
                               .function = function,
                               .is_kept = frame->is_kept || (is_table && is_as)};
        } else if (c == ')' && s->depth > 0) {
            end_call(s);
        } else if (c == ',') {
            end_argument(s, frame);
        } else {
            frame->n_tokens++;
            frame->is_literal = is_string(s->token);
            memcpy(frame->text, s->text, sizeof(frame->text));
            s->n_loose += dbr_date_is_subsec(s->text);
            s->out->is_current = s->out->is_current || (frame->is_kept && is_clock(s));
        }
        is_table =
            is_table && !(s->depth == 0 && begins_query(s)); /* TABLE t AS SELECT */
        function = date_function(s, s->is_exact && frame->is_kept && !is_on && !is_as);
        is_as = is_word(s->token, "AS");
        is_on = is_word(s->token, "ON");
    }
}

void dbr_schema_dates(const char *sql, uint32_t feature_level,
                      struct dbr_schema_dates *out)
{
    struct scan s = {.at = dbr_sql_skip_blanks(sql),
                     .is_exact = dbr_level_runs_only_on_leader(feature_level),
                     .out = out};
    *out = (struct dbr_schema_dates){0};
    if (take_word(&s, "ALTER")) {
        look_at_text(&s, false, take_word(&s, "TABLE"));
    } else if (take_word(&s, "CREATE")) {
        (void)take_word(&s, "UNIQUE");
        if (take_word(&s, "INDEX")) {
            look_at_text(&s, true, false);
        } else if (take_word(&s, "TABLE")) {
            look_at_text(&s, false, true);
        } else if (take_word(&s, "TRIGGER")) {
            look_at_text(&s, false, false);
        }
    }
}

struct dbr_subsec_forms dbr_schema_subsec(const char *sql)
{
    struct dbr_schema_dates unused = {0};
    struct scan s = {.at = sql, .out = &unused};
    look_at_text(&s, false, false);
    s.subsec.possible |= s.n_loose > 0 ? DBR_DATE_ALL_FORMS : 0;
    return s.subsec;
}
