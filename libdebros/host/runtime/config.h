/* A validated copy of a debros_config. */
#ifndef DBR_RUNTIME_CONFIG_H
#define DBR_RUNTIME_CONFIG_H

#include "base/arena.h"
#include "multi/multiaddr.h"
#include "runtime/settings.h"

#define DBR_CONFIG_MAX_PROTOCOL 80u
/* The size of the struct when debros_config_default() had no size argument: up to
 * log_data. */
#define DBR_CONFIG_FIRST_SIZE (offsetof(debros_config, log_data) + sizeof(void *))

#define DBR_NO_QUIC "this build of libdebros has no QUIC"

struct dbr_config {
    debros_config c;           /* its strings are in `arena` */
    const char *identity_path; /* NULL: the key is only in memory */
    const char *whole_folder;  /* data_dir as an absolute path; NULL: not known */
    const char *whole_backups; /* the same for backup_dir */
    struct dbr_endpoint listen[DBR_CONFIG_MAX_LISTEN];
    struct dbr_multiaddr bootstrap[DBR_CONFIG_MAX_BOOTSTRAP];
    bool is_folder[DBR_CONFIG_MAX_BOOTSTRAP]; /* of a node, in the place of an address */
    struct dbr_multiaddr advertise[DBR_CONFIG_MAX_ADVERTISE];
    struct dbr_arena arena;
};

/* Errors: EINVAL with detail, ENOMEM. After an error nothing has to be freed. */
int dbr_config_init(struct dbr_config *out, const debros_config *from,
                    debros_detail *detail);
void dbr_config_finish(struct dbr_config *config);
/* The memory limit for data that waits to be sent to all peers together: the configured
 * value, or a quarter of the machine's memory. 0: the system does not report its
 * memory. */
size_t dbr_config_memory(const debros_config *config);
/* FOLDER/NAME in `arena`; NULL: out of memory. */
char *dbr_config_path(struct dbr_arena *arena, const char *folder, const char *name);

#endif
