#include "cluster/members/name_text.h"

#include "base/detail.h"
#include "multi/peer_id.h"

static bool is_name_byte(uint8_t c, bool is_first)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           (!is_first && (c == '.' || c == '-' || c == '_'));
}

bool dbr_name_is_valid(debros_bytes name)
{
    struct dbr_peer_id peer;
    bool is_valid = name.len > 0 && name.len < DBR_MEMBER_NAME_SIZE;
    for (size_t i = 0; is_valid && i < name.len; i++) {
        is_valid = is_name_byte(name.data[i], i == 0);
    }
    return is_valid && dbr_peer_id_parse(&peer, (const char *)name.data, name.len) != 0;
}

int dbr_name_check(const char *setting, const char *name, debros_detail *detail)
{
    if (name == NULL || name[0] == '\0' || dbr_name_is_valid(dbr_bytes_str(name))) {
        return 0;
    }
    return dbr_detail_set(detail, DEBROS_EINVAL,
                          "%s cannot be \"%.70s\": use up to 63 letters, digits, dots, "
                          "hyphens and underscores that begin with a letter or a digit, "
                          "and are no peer id",
                          setting, name);
}

void dbr_name_copy(char out[DBR_MEMBER_NAME_SIZE], debros_bytes name)
{
    memset(out, 0, DBR_MEMBER_NAME_SIZE);
    if (dbr_name_is_valid(name)) {
        memcpy(out, name.data, name.len);
    }
}
