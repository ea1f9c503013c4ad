/* A *stamp* names the index of a configuration of group 0 that is committed, and on the
 * disk of a member. Only that member can make it, so it can trust it from any peer: see
 * membership/old_image.h. */
#ifndef DBR_CLUSTER_MEMBERS_STAMP_H
#define DBR_CLUSTER_MEMBERS_STAMP_H

#include "base/buf.h"
#include "crypto/keypair.h"

#define DBR_STAMP_MAX 128U /* bytes that a holder keeps, in any format */

void dbr_stamp_encode(struct dbr_buf *out, uint64_t index,
                      const struct dbr_keypair *identity, debros_bytes cluster);
/* Returns the index. 0: this identity has not made it in this cluster. */
uint64_t dbr_stamp_decode(debros_bytes message, const struct dbr_keypair *identity,
                          debros_bytes cluster);

#endif
