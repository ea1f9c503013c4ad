/* The leader of group 0 judges whether a removal can end, or can still be canceled. This
 * only spares the operator a wait without an end: each group guards its majority itself
 * (cluster/members/voters.h, group/assignments.h). */
#ifndef DBR_REQUESTS_MEMBERS_REMOVAL_CHECK_H
#define DBR_REQUESTS_MEMBERS_REMOVAL_CHECK_H

#include "frame/request.h"

struct dbr_core;
struct dbr_operation;

/* The notes of a question. That of a plain removal is "". */
#define DBR_CHECK_FORCE  "force"
#define DBR_CHECK_CANCEL "cancel"

/* The question has the peer id as `subject`, and the count of the members as `number`.
 * 0, or a refusal with detail. ENOTLEADER: this node cannot tell now. */
int dbr_removal_check(struct dbr_core *core, const struct dbr_request *question,
                      debros_detail *why, dbr_time now);
/* The same as the request CHECK_REMOVAL. */
void dbr_removal_check_run(struct dbr_core *core, struct dbr_operation *op, dbr_time now);
/* For people: how far the successor of a voter of group 0 is. Returns `out`. */
const char *dbr_removal_successor_text(char *out, size_t size,
                                       const struct dbr_core *core);

#endif
