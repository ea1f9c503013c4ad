/* What the error of a write says about its effect: see docs/reference/errors.md. The
 * program and its gateway include this header too, so that all decide alike. */
#ifndef DBR_BASE_OUTCOME_H
#define DBR_BASE_OUTCOME_H

#include <stdbool.h>

#include "debros.h"

/* Only its result is missing. */
static inline bool dbr_outcome_is_applied(int reason)
{
    return reason == DEBROS_REASON_RESULT_LOST ||
           reason == DEBROS_REASON_RESULT_TOO_LARGE;
}

/* It has changed nothing, and never will. The reason alone does not tell: it can name the
 * cause of a timeout, such as NO_MAJORITY. */
static inline bool dbr_outcome_is_refused(int err, int reason)
{
    return err != DEBROS_ETIMEDOUT && err != DEBROS_ECANCELED && err != DEBROS_ENOMEM &&
           reason != DEBROS_REASON_OUTCOME_UNKNOWN && !dbr_outcome_is_applied(reason);
}

#endif
