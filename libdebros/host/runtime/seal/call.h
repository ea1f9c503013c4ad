/* What a call with a seal carries. api/ fills it in, and the node thread works on it. */
#ifndef DBR_RUNTIME_SEAL_CALL_H
#define DBR_RUNTIME_SEAL_CALL_H

#include "runtime/calls/call.h"
#include "seal/keyring.h"

struct dbr_seal_id {
    char ns[DBR_SQL_MAX_NAME + 1];
    struct dbr_seal_name name;
};

enum dbr_seal_op {
    DBR_SEAL_OP_REQUEST, /* a call of the key-value store or of pub/sub */
    DBR_SEAL_OP_LOAD,
    DBR_SEAL_OP_SEAL,
    DBR_SEAL_OP_OPEN,
    DBR_SEAL_OP_SHOW,
    DBR_SEAL_OP_CREATE,
    DBR_SEAL_OP_ADD,
    DBR_SEAL_OP_REMOVE,
    DBR_SEAL_OP_ROTATE,
    DBR_SEAL_OP_LIST
};

/* A value to encrypt. */
struct dbr_seal_item {
    struct dbr_seal_place place;
    debros_bytes plain;
    uint8_t *out;
};

/* A part of a call, in its arena. */
struct dbr_sealed_call {
    enum dbr_seal_op op;
    struct dbr_seal_id id;
    struct dbr_seal_item *items;
    size_t n_items;
    struct dbr_cached_seal *seal; /* NULL when the call is complete */
    uint64_t load;                /* the load that it waits for; 0: none */
    bool is_answered;             /* only the decryption is left */
    dbr_time not_before;          /* REMOVE, ROTATE */
    bool is_canceled;
    unsigned n_conflicts; /* of a change: other changes that came first */
    debros_bytes result;  /* SEAL, OPEN */
    const debros_seal_info *info;
    struct dbr_seal_listing *listing; /* LIST */
    const debros_seal_info **seals;
    size_t n_seals;
};

/* ---- Before the call is submitted ---- */

/* Makes room for the ciphertext of `*value`, and lets `*value` point to it. `n` is the
 * number of values in the call. False: out of memory. */
bool dbr_seal_values_add(struct dbr_call *call, debros_bytes *value,
                         struct dbr_seal_place place, size_t n);
/* Builds the query for the first page of a list. False: out of memory. */
bool dbr_seal_list_begin(struct dbr_call *call);

#endif
