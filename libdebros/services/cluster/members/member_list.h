/* The list of members that the leader sends to whoever asked for it: the bytes in the
 * answer to the call. */
#ifndef DBR_CLUSTER_MEMBERS_MEMBER_LIST_H
#define DBR_CLUSTER_MEMBERS_MEMBER_LIST_H

#include "base/arena.h"
#include "base/buf.h"
#include "base/bytes.h"

#define DBR_MEMBER_LIST_MAX 65536u

/* A debros_member cannot grow, so its name and zone lie behind the end of its `id`. The
 * library makes the `id` of each one with this function. NULL: out of memory. */
const char *dbr_member_list_id(struct dbr_arena *arena, const char *id, const char *name,
                               const char *zone);
const char *dbr_member_list_name(const debros_member *member);
const char *dbr_member_list_zone(const debros_member *member);

/* When memory is short, `out` is marked as failed. */
void dbr_member_list_encode(struct dbr_buf *out, const debros_member *members, size_t n);
/* Decodes into `arena`. Returns 0, EPROTO or ENOMEM. */
int dbr_member_list_decode(debros_member **out, size_t *n, struct dbr_arena *arena,
                           debros_bytes bytes);

#endif
