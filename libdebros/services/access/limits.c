#include "access/limits.h"

#include "base/check.h"

#define MIB (UINT64_C(1) << 20)
#define TIB (UINT64_C(1) << 40)

#define SLOTS(name) {name, "", 1, 1000000, "1 to 1,000,000", 0, DBR_SET_BY_ADMIN}

static const struct dbr_limit_kind kinds[DBR_LIMITS] = {
    [DBR_LIMIT_TIME] = {"max_time", "ms", 10, UINT32_MAX, "10 ms to 49 days",
                        DBR_MAX_TIME_DEFAULT_MS, DBR_SET_BY_OPERATOR},
    [DBR_LIMIT_MEMORY] = {"max_memory", "bytes", MIB, TIB, "1 MiB to 1 TiB",
                          DBR_MAX_MEMORY_DEFAULT, DBR_SET_UP_TO_DEFAULT},
    [DBR_LIMIT_TEMP] = {"max_temp", "bytes", MIB, 16 * TIB, "1 MiB to 16 TiB",
                        DBR_MAX_TEMP_DEFAULT, DBR_SET_UP_TO_DEFAULT},
    [DBR_LIMIT_SIZE] = {"max_size", "bytes", MIB, 16 * TIB, "1 MiB to 16 TiB", 0,
                        DBR_SET_BY_ADMIN},
    [DBR_LIMIT_SNAPSHOTS] = SLOTS("max_snapshots"),
    [DBR_LIMIT_STREAMS] = SLOTS("max_streams"),
    [DBR_LIMIT_BACKUPS] = SLOTS("max_backups"),
    [DBR_LIMIT_REQUESTS] = SLOTS("max_requests"),
    [DBR_LIMIT_WATCHES] = SLOTS("max_watches"),
    [DBR_LIMIT_PATTERNS] = SLOTS("max_patterns"),
    [DBR_LIMIT_CONNECTIONS] = SLOTS("max_connections"),
    [DBR_LIMIT_CODES] = SLOTS("max_codes"),
    [DBR_LIMIT_GRANTS] = SLOTS("max_grants"),
    [DBR_LIMIT_PAUSE] = {"max_pause", "ms", 100, 300000, "100 ms to 5 minutes",
                         DBR_MAX_PAUSE_DEFAULT_MS, DBR_SET_BY_ADMIN},
};

const struct dbr_limit_kind *dbr_limit_kind(enum dbr_limit limit)
{
    dbr_assert(limit < DBR_LIMITS);
    return &kinds[limit];
}

enum dbr_limit dbr_limit_find(bool *is_ceiling, debros_bytes setting)
{
    const size_t suffix_len = sizeof(DBR_CEILING_SUFFIX) - 1;
    *is_ceiling =
        setting.len > suffix_len && memcmp(&setting.data[setting.len - suffix_len],
                                           DBR_CEILING_SUFFIX, suffix_len) == 0;
    if (*is_ceiling) {
        setting.len -= suffix_len;
    }
    enum dbr_limit limit = 0;
    while (limit < DBR_LIMITS &&
           !dbr_bytes_equal(setting, dbr_bytes_str(kinds[limit].name))) {
        limit++;
    }
    return limit;
}

bool dbr_limits_put(struct dbr_limits *limits, debros_bytes setting, uint64_t value)
{
    bool is_ceiling = false;
    enum dbr_limit limit = dbr_limit_find(&is_ceiling, setting);
    if (limit == DBR_LIMITS) {
        return false;
    }
    (is_ceiling ? limits->ceilings : limits->values)[limit] = value;
    return true;
}

/* A member of version 0.7 knows no ceilings, and stores any max_size. So the ceiling is
 * applied here, and not only when a value is set. */
uint64_t dbr_limits_value(const struct dbr_limits *limits, enum dbr_limit limit)
{
    uint64_t value = dbr_limit_kind(limit)->initial;
    if (limits == NULL) {
        return value;
    }
    if (limits->values[limit] != 0) {
        value = limits->values[limit];
    }
    uint64_t ceiling = limits->ceilings[limit];
    return ceiling != 0 && (value == 0 || value > ceiling) ? ceiling : value;
}

uint64_t dbr_limits_ceiling(const struct dbr_limits *limits, enum dbr_limit limit)
{
    const struct dbr_limit_kind *kind = dbr_limit_kind(limit);
    if (limits->ceilings[limit] != 0 || kind->setter == DBR_SET_BY_ADMIN) {
        return limits->ceilings[limit];
    }
    return kind->setter == DBR_SET_UP_TO_DEFAULT ? kind->initial
                                                 : dbr_limits_value(limits, limit);
}
