/* Before debros_recover() changes a folder, a client asks the other members. */
#ifndef DBR_API_RECOVER_GUARD_H
#define DBR_API_RECOVER_GUARD_H

#include "api/recover/recover.h"

/* `recovery` describes the folder. ECONFLICT: a member that answers may have more. */
int dbr_recover_guard(const struct dbr_recover_config *config,
                      const debros_recovery *recovery, const char *addresses,
                      debros_detail *detail);

#endif
