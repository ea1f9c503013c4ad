#include "command/feature_gates.h"

#include <string.h>

#include "base/check.h"

#define PROGRAM    "debros/"
#define NUMBER_MAX 10000

/* A later version has a higher value. take_number() stays below 2^20. */
#define VERSION(major, minor, patch)                                                     \
    ((uint64_t)(major) << 40U | (uint64_t)(minor) << 20U | (uint64_t)(patch))

static const uint64_t first_version_of[] = {
    [DBR_FEATURE_FIRST] = VERSION(0, 0, 0),     [DBR_FEATURE_DATES] = VERSION(0, 2, 0),
    [DBR_FEATURE_CLOCK] = VERSION(0, 3, 0),     [DBR_FEATURE_SCRIPTS] = VERSION(0, 4, 0),
    [DBR_FEATURE_PAGES] = VERSION(0, 6, 0),     [DBR_FEATURE_ROLES] = VERSION(0, 7, 0),
    [DBR_FEATURE_GRANT_TTL] = VERSION(0, 8, 0), [DBR_FEATURE_STAGED] = VERSION(0, 9, 0),
    [DBR_FEATURE_ARCHIVE] = VERSION(0, 10, 0),
};
_Static_assert(DBR_COUNT(first_version_of) == DBR_FEATURE_KNOWN + 1,
               "a version for each level");

/* The number at *text, which moves behind it and the character that follows. */
static unsigned take_number(const char **text)
{
    unsigned number = 0;
    while (**text >= '0' && **text <= '9' && number < NUMBER_MAX) {
        number = 10 * number + (unsigned)(*(*text)++ - '0');
    }
    *text += **text != '\0';
    return number;
}

/* 0: it is another program. */
static uint64_t version_of(const char *agent)
{
    if (agent == NULL || strncmp(agent, PROGRAM, strlen(PROGRAM)) != 0) {
        return 0;
    }
    const char *at = agent + strlen(PROGRAM);
    unsigned major = take_number(&at);
    unsigned minor = take_number(&at);
    return VERSION(major, minor, take_number(&at));
}

uint32_t dbr_agent_level(const char *agent)
{
    uint64_t version = version_of(agent);
    uint32_t level = DBR_FEATURE_KNOWN;
    while (level > DBR_FEATURE_FIRST && version < first_version_of[level]) {
        level--;
    }
    return level;
}

bool dbr_agent_supports(const char *agent, uint32_t level)
{
    return agent != NULL && dbr_agent_level(agent) >= level;
}

bool dbr_agent_keeps_caller(const char *agent)
{
    return version_of(agent) >= VERSION(0, 7, 0);
}

bool dbr_agent_relays(const char *agent)
{
    return version_of(agent) >= VERSION(0, 8, 0);
}

bool dbr_agent_has_groups(const char *agent)
{
    return dbr_agent_supports(agent, DBR_LEVEL_FOR_GROUPS);
}

bool dbr_agent_checks_indexes(const char *agent)
{
    return version_of(agent) >= VERSION(0, 9, 6);
}

bool dbr_agent_has_reserve(const char *agent)
{
    return version_of(agent) >= VERSION(0, 9, 6);
}

/* Whether it is `prefix` and a number of one digit below `digit`. */
static bool is_below(const char *agent, const char *prefix, char digit)
{
    size_t len = strlen(prefix);
    return strncmp(agent, prefix, len) == 0 && strspn(agent + len, "0123456789") == 1 &&
           agent[len] < digit;
}

bool dbr_agent_refuses_long_texts(const char *agent)
{
    return agent != NULL &&
           (is_below(agent, PROGRAM "0.", '9') || is_below(agent, PROGRAM "0.9.", '5'));
}
