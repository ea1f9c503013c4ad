/* A debros_survey on the wire: census.proto. */
#ifndef DBR_CLUSTER_RECOVERY_CENSUS_CODEC_H
#define DBR_CLUSTER_RECOVERY_CENSUS_CODEC_H

#include "base/arena.h"
#include "base/buf.h"
#include "debros.h"

/* A text may be NULL. When memory is short, `out` is marked as failed. */
void dbr_census_encode(struct dbr_buf *out, const debros_survey *survey);
/* No text of the result is NULL, or has a control character. 0, EPROTO or ENOMEM. */
int dbr_census_decode(const debros_survey **out, struct dbr_arena *arena,
                      debros_bytes bytes);

#endif
