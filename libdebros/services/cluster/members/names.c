#include "cluster/members/names.h"

#include <stdio.h>

#include "base/detail.h"

static size_t count_named(struct dbr_peer_id *last, const struct dbr_members *members,
                          const char *name)
{
    size_t n = 0;
    for (size_t i = 0; i < members->n && name[0] != '\0'; i++) {
        if (strcmp(members->items[i].marks.name, name) == 0) {
            *last = members->items[i].peer;
            n++;
        }
    }
    return n;
}

const char *dbr_member_unique_name(const struct dbr_members *members,
                                   const struct dbr_peer_id *peer)
{
    const struct dbr_member *member = dbr_members_find(members, peer);
    struct dbr_peer_id last;
    return member != NULL && count_named(&last, members, member->marks.name) == 1
               ? member->marks.name
               : NULL;
}

const char *dbr_member_label(char out[DBR_LABEL_SIZE], const struct dbr_members *members,
                             const struct dbr_peer_id *peer)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    const char *name = dbr_member_unique_name(members, peer);
    if (name == NULL) {
        return dbr_peer_id_text(peer, out);
    }
    (void)snprintf(out, DBR_LABEL_SIZE, "%s (%s)", name, dbr_peer_id_text(peer, id));
    return out;
}

int dbr_member_by_name(struct dbr_peer_id *out, const struct dbr_members *members,
                       const char *name, debros_detail *detail)
{
    size_t n = count_named(out, members, name);
    if (n == 0) {
        return dbr_detail_set(detail, DEBROS_EINVAL,
                              "\"%.100s\" is not a peer id, nor the name of a member: "
                              "`debros cluster members` lists both",
                              name);
    }
    return n == 1 ? 0
                  : dbr_detail_set(detail, DEBROS_EINVAL,
                                   "%zu members have the name %s: use the id from "
                                   "`debros cluster members`, or give each member its "
                                   "own node.name",
                                   n, name);
}
