/* For tests of seals. The node and its client have different identities. */
#ifndef DBR_TEST_API_WITH_SEAL_H
#define DBR_TEST_API_WITH_SEAL_H

#include <stdio.h>

#include "with_client.h"

/* A peer id that is never connected. */
#define ABSENT "12D3KooWDpJ7As7BWAwRMfu1VU2WCqNjvq387JEYKDBj4kx6nXTN"

static char seal[128]; /* the full name of the seal of this test */

#define assert_text(bytes, text) assert_true(dbr_bytes_equal(bytes, dbr_bytes_str(text)))

static inline int outcome(debros_node *at, debros_req *req, int refusal)
{
    return refusal != 0 ? refusal : debros_wait(at, req);
}

/* Submits `req`, waits, and returns the status. The results live as long as the node. */
#define RUN(call, at, req) outcome(at, &(req).base, call(at, &(req), NULL))

static inline int manage(int (*call)(debros_node *, debros_sealed *, debros_sealed_cb),
                         debros_node *at, const char *peer)
{
    debros_sealed req = {.seal = seal, .peers = &peer, .n_peers = peer != NULL};
    return RUN(call, at, req);
}

/* The node creates a seal for itself, the client and ABSENT. */
static inline void create_seal(const char *name)
{
    const char *peers[] = {debros_node_peer_id(client), ABSENT};
    debros_sealed req = {.seal = name, .peers = peers, .n_peers = 2};
    assert_int_equal(RUN(debros_seal_create, node, req), 0);
    snprintf(seal, sizeof(seal), "%s", req.info->name);
}

static inline int put(debros_node *at, const char *with, const char *key,
                      debros_bytes value)
{
    debros_kv req = {.seal = with, .key = dbr_bytes_str(key), .value = value};
    return RUN(debros_kv_put, at, req);
}

static inline debros_bytes get(debros_node *at, const char *with, const char *key,
                               int status)
{
    debros_kv req = {.seal = with, .key = dbr_bytes_str(key)};
    assert_int_equal(RUN(debros_kv_get, at, req), status);
    assert_int_equal(req.n_pairs, status == 0);
    return status == 0 ? req.pairs[0].value : dbr_bytes_str("");
}

#endif
