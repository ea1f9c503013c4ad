/* The client of a simulated cluster (fixture.h) as a tenant. */
#ifndef SIM_TENANT_H
#define SIM_TENANT_H

#include "access/roles.h"
#include "sim/fixture.h"

/* A request about a namespace. The caller runs and frees it. */
static inline struct sim_op *tenant_op(struct fixture *f, int node,
                                       enum dbr_request_type type, const char *ns)
{
    struct sim_op *op = sim_test_op(&f->world, node, type);
    op->request.target = op->request.ns = ns;
    op->request.subject = op->request.note = "";
    return op;
}

/* Runs and frees `op`; returns its status. */
static inline int tenant_run(struct fixture *f, struct sim_op *op)
{
    int status = sim_test_run(&f->world, op, 10000);
    assert_true(op->done);
    sim_op_free(op);
    return status;
}

static inline int tenant_sql(struct fixture *f, int node, enum dbr_request_type type,
                             const char *ns, const char *sql)
{
    struct sim_op *op = tenant_op(f, node, type, ns);
    op->statements[0].sql = sql;
    return tenant_run(f, op);
}

/* `node` gives the client these roles; "" revokes them. */
static inline int tenant_grant(struct fixture *f, int node, const char *ns,
                               const char *roles)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    struct sim_op *op = tenant_op(
        f, node, roles[0] != '\0' ? DBR_REQUEST_NS_GRANT : DBR_REQUEST_NS_REVOKE, ns);
    op->request.subject = dbr_peer_id_text(&f->world.nodes[f->client].id, id);
    (void)dbr_roles_parse(&op->request.rights, dbr_bytes_str(roles));
    return tenant_run(f, op);
}

static inline int tenant_drop(struct fixture *f, int node, const char *ns,
                              enum dbr_drop how)
{
    struct sim_op *op = tenant_op(f, node, DBR_REQUEST_NS_DROP, ns);
    op->request.number = how;
    return tenant_run(f, op);
}

static inline void tenant_wait(struct fixture *f, uint32_t ms)
{
    sim_step_until(&f->world, f->world.now + ms);
}

/* The client starts again with a new key, which has these roles. */
static inline void tenant_become(struct fixture *f, const char *ns, const char *roles)
{
    struct sim_node *client = &f->world.nodes[f->client];
    sim_crash_node(&f->world, f->client, false);
    dbr_keypair_generate(&client->key, &client->rng);
    dbr_peer_id_from_key(&client->id, client->key.public_key);
    assert_int_equal(tenant_grant(f, 0, ns, roles), 0);
    sim_start_node(&f->world, f->client);
    tenant_wait(f, 2000);
}

/* Three members, and the namespace "shop" with a table t(id). */
static inline int tenant_up(struct fixture *f)
{
    fixture_up(f, 3);
    tenant_wait(f, 2000);
    return fixture_status(f, 0, DBR_REQUEST_NS_CREATE, "shop") ||
           tenant_sql(f, 0, DBR_REQUEST_EXEC, "shop", "CREATE TABLE t(id)");
}

#endif
