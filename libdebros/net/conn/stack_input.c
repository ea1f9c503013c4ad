/* The received bytes of a connection, and its first error. */
#include <stdio.h>

#include "base/alloc.h"
#include "stack_internal.h"

#define UNDRAINED  (4u << 20) /* input bytes whose events the owner has not read */
#define INPUT_KEPT 16384u     /* an idle connection keeps no larger buffer */

int dbr_stack_fail(struct dbr_stack *stack, int err, const char *reason)
{
    if (stack->err == 0) {
        stack->err = err;
        snprintf(stack->reason, sizeof(stack->reason), "%s", reason);
    }
    return stack->err;
}

static bool is_drained(const struct dbr_stack *stack)
{
    return stack->negotiator.current.data.len == 0 &&
           (stack->yamux == NULL || dbr_yamux_is_drained(stack->yamux));
}

/* Events point into the input buffer. So it is kept, and a new buffer begins with the
 * incomplete last message. */
static int retire_input(struct dbr_stack *stack)
{
    struct dbr_stack_retired *retired = dbr_calloc(1, sizeof(*retired));
    if (retired == NULL) {
        return dbr_stack_fail(stack, DEBROS_ENOMEM, "out of memory");
    }
    stack->retired_len += stack->in.cap;
    retired->buf = dbr_buf_take(&stack->in);
    dbr_list_push_back(&stack->retired, &retired->item);
    dbr_buf_add(&stack->in, retired->buf.data, retired->buf.len);
    if (stack->retired_len > UNDRAINED) {
        return dbr_stack_fail(stack, DEBROS_ELIMIT, "the stack's events are not drained");
    }
    return 0;
}

void dbr_stack_release_input(struct dbr_stack *stack)
{
    struct dbr_list *item;
    while ((item = dbr_list_pop_front(&stack->retired)) != NULL) {
        struct dbr_stack_retired *retired =
            DBR_LIST_ENTRY(item, struct dbr_stack_retired, item);
        dbr_buf_finish(&retired->buf);
        dbr_free(retired);
    }
    stack->retired_len = 0;
    if (stack->in.len == 0 && stack->in.cap > INPUT_KEPT) {
        dbr_buf_finish(&stack->in);
    }
}

int dbr_stack_add_input(struct dbr_stack *stack, debros_bytes bytes)
{
    if (!is_drained(stack)) {
        int err = retire_input(stack);
        if (err != 0) {
            return err;
        }
    }
    dbr_buf_add(&stack->in, bytes.data, bytes.len);
    return stack->in.failed ? dbr_stack_fail(stack, DEBROS_ENOMEM, "out of memory") : 0;
}
