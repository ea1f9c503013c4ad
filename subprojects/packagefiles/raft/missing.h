/* What libraft uses, and Windows lacks. */
#include <stdlib.h>
#include <sys/param.h> /* BYTE_ORDER */

/* Only the I/O of libraft asks for aligned memory, and that is not built. */
static inline void *aligned_alloc(size_t alignment, size_t size)
{
    (void)alignment;
    (void)size;
    return NULL;
}

/* libraft only compares it with the name of a test program. */
static char *__progname = "";
