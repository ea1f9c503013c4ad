/* The shadows of a store (shadow.h), each with its connection. */
#ifndef DBR_STORE_WRITE_SHADOW_LIST_H
#define DBR_STORE_WRITE_SHADOW_LIST_H

#include "store/internal.h"
#include "store/write/shadow_rowids.h"

#define DBR_SHADOWS_MAX       16U /* of one store */
#define DBR_SHADOW_STATEMENTS 64U
#define DBR_SHADOW_BYTES      (64U << 10) /* of all requests of its trial */

/* A statement, as it has run in the trial. */
struct dbr_shadow_step {
    debros_statement statement;
    uint64_t digest;
    const char *error;
    bool hides_insert_id;
    struct dbr_shadow_rowids rowids;
};

struct dbr_shadow {
    struct dbr_shadow *next;
    struct dbr_namespace *ns;
    struct dbr_db *db;
    uint32_t schema; /* with which it was opened */
    int64_t used_ms;
    uint64_t trial; /* the state with which it agrees; 0: none */
    bool is_whole;  /* it has all steps of the trial */
    size_t n_steps;
    size_t n_run;     /* of them, */
    uint64_t applied; /* on this state of `ns` */
    struct dbr_shadow_step steps[DBR_SHADOW_STATEMENTS];
    struct dbr_arena arena;        /* of the steps */
    struct dbr_shadow_rowids left; /* of the one that runs */
};

struct dbr_shadow *dbr_shadow_find(struct dbr_store *store,
                                   const struct dbr_namespace *ns);
/* For one more. *out: the one that must go first, or NULL. */
bool dbr_shadow_has_room(struct dbr_shadow **out, const struct dbr_store *store,
                         int64_t time_ms);
/* It replaces the one of `ns`. NULL: there is no room, or it has failed. */
struct dbr_shadow *dbr_shadow_open(struct dbr_store *store, struct dbr_namespace *ns,
                                   uint32_t schema, int64_t time_ms);
/* Before the connection of `ns` is closed. */
void dbr_shadow_close(struct dbr_store *store, const struct dbr_namespace *ns);

#endif
