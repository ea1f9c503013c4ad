/* The first message of each stream of a group above 0, in version 2.0.0 of its protocols:
 * the id of the cluster, and then `group`, `from` and `to` as le64. */
#ifndef DBR_GROUP_STREAM_HEAD_H
#define DBR_GROUP_STREAM_HEAD_H

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/bytes.h"

#define DBR_STREAM_HEAD_CLUSTER 16u /* bytes */

struct dbr_stream_head {
    debros_bytes cluster;
    uint32_t group;
    uint64_t from; /* the number of the replica that has opened the stream */
    uint64_t to;
};

void dbr_stream_head_encode(struct dbr_buf *out, const struct dbr_stream_head *head);
/* `out` points into `message`. False: it is malformed. */
bool dbr_stream_head_decode(struct dbr_stream_head *out, debros_bytes message);

#endif
