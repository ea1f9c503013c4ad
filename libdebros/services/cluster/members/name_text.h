/* What the name of a member or of a zone may be. */
#ifndef DBR_CLUSTER_MEMBERS_NAME_TEXT_H
#define DBR_CLUSTER_MEMBERS_NAME_TEXT_H

#include "base/bytes.h"

#define DBR_MEMBER_NAME_MAX  63
#define DBR_MEMBER_NAME_SIZE (DBR_MEMBER_NAME_MAX + 1)

/* A name needs no quotes in a shell, and is no flag, address or peer id. */
bool dbr_name_is_valid(debros_bytes name);
/* 0, also for NULL and "". EINVAL: `detail` says what `setting` takes. */
int dbr_name_check(const char *setting, const char *name, debros_detail *detail);
/* A name that is not valid becomes "". */
void dbr_name_copy(char out[DBR_MEMBER_NAME_SIZE], debros_bytes name);

#endif
