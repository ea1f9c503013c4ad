/* The services that a node can offer. People and clients select nodes by their names. A
 * service is a protocol in identify, and a provider record in the DHT for each
 * cluster. */
#ifndef DBR_FRAME_SERVICES_H
#define DBR_FRAME_SERVICES_H

#include <stdbool.h>
#include <stddef.h>

struct dbr_core;

/* In the order of the table in services.c. */
enum dbr_service {
    DBR_SERVICE_DATABASE, /* accepts SQL requests: every member does, because members
                             without a replica forward them */
    DBR_SERVICE_DHT,      /* answers DHT requests */
    DBR_SERVICES
};

#define DBR_SERVICE_KEY_SIZE 80u /* "/debros/service/CLUSTER/NAME" with NUL */
#define DBR_SERVICE_WORDS    64u /* "database, dht" with NUL */

const char *dbr_service_name(enum dbr_service service);
/* False: unknown service. */
bool dbr_service_find(enum dbr_service *out, const char *name);
/* All names, for people. */
const char *dbr_services_words(char out[DBR_SERVICE_WORDS]);
/* The services that belong to a list of protocols. Returns their number. */
size_t dbr_services_of(const struct dbr_core *core, const char *const *protocols,
                       size_t n, enum dbr_service out[DBR_SERVICES]);
/* The text of its provider key. Returns `out`. */
const char *dbr_service_key(const struct dbr_core *core, enum dbr_service service,
                            char out[DBR_SERVICE_KEY_SIZE]);

#endif
