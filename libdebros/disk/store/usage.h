/* The sizes of the namespaces, for the metrics. The applier notes them, and any thread
 * can read them without waiting for the applier. */
#ifndef DBR_STORE_USAGE_H
#define DBR_STORE_USAGE_H

#include "base/buf.h"

struct dbr_namespace;
struct dbr_store;

/* Any thread. It does nothing while another one works as the applier. It reads one page
 * of each open database that has changed since the last call. */
void dbr_store_note_usage(struct dbr_store *store);
/* Applier thread: the same for one, which may be idle. */
void dbr_store_note_usage_of(struct dbr_store *store, struct dbr_namespace *ns);
/* Appends a struct dbr_ns_usage (command/usage.h) for each namespace that was noted. */
void dbr_store_list_usage(struct dbr_buf *out, struct dbr_store *store);

#endif
