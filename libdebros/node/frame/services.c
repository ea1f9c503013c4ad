#include "frame/services.h"

#include <stdio.h>

#include "dht/name.h"
#include "frame/frame.h"
#include "frame/protocols.h"
#include "multi/base58.h"

static const struct {
    const char *name;
    uint32_t protocol;
} services[DBR_SERVICES] = {
    [DBR_SERVICE_DATABASE] = {"database", DBR_PROTOCOL_SQL},
    [DBR_SERVICE_DHT] = {"dht", DBR_PROTOCOL_DHT},
};

const char *dbr_service_name(enum dbr_service service)
{
    return services[service].name;
}

bool dbr_service_find(enum dbr_service *out, const char *name)
{
    for (int i = 0; i < DBR_SERVICES; i++) {
        if (strcmp(services[i].name, name) == 0) {
            *out = (enum dbr_service)i;
            return true;
        }
    }
    return false;
}

const char *dbr_services_words(char out[DBR_SERVICE_WORDS])
{
    size_t len = 0;
    for (int i = 0; i < DBR_SERVICES && len < DBR_SERVICE_WORDS; i++) {
        len += (size_t)snprintf(out + len, DBR_SERVICE_WORDS - len, "%s%s",
                                i > 0 ? ", " : "", services[i].name);
    }
    return out;
}

static const char *protocol_of(const struct dbr_core *core, int service)
{
    return services[service].protocol == DBR_PROTOCOL_DHT ? core->config.dht_protocol
                                                          : DBR_PROTOCOL_SQL_ID;
}

size_t dbr_services_of(const struct dbr_core *core, const char *const *protocols,
                       size_t n, enum dbr_service out[DBR_SERVICES])
{
    size_t found = 0;
    for (int i = 0; i < DBR_SERVICES; i++) {
        for (size_t p = 0; p < n; p++) {
            if (strcmp(protocols[p], protocol_of(core, i)) == 0) {
                out[found++] = (enum dbr_service)i;
                break;
            }
        }
    }
    return found;
}

const char *dbr_service_key(const struct dbr_core *core, enum dbr_service service,
                            char out[DBR_SERVICE_KEY_SIZE])
{
    char cluster[2 * DBR_CLUSTER_ID_SIZE + 1];
    dbr_hex_encode(cluster, dbr_bytes(core->config.cluster_id, DBR_CLUSTER_ID_SIZE));
    snprintf(out, DBR_SERVICE_KEY_SIZE, "%s%s/%s", DBR_DHT_RESERVED, cluster,
             services[service].name);
    return out;
}
