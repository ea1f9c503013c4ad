#include "sql/write/room.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "command/full.h"

#define DEBT_BYTES (1u << 20)  /* smaller debts share an item */
#define TINY_BYTES (64u << 10) /* such a vital write never waits */
#define LITTLE     16u         /* this part of the reserve covers what old figures miss */

/* ---- Writes ----------------------------------------------------------------------- */

enum dbr_room_rank dbr_room_rank_of(const struct dbr_sql_transaction *transaction,
                                    const struct dbr_room_need *need)
{
    bool is_system = strcmp(transaction->ns, DBR_SQL_SYSTEM_NAMESPACE) == 0;
    if (!is_system &&
        (dbr_full_grows(transaction) || dbr_full_stores_keys(transaction))) {
        return need->growth > 0 ? DBR_ROOM_ORDINARY : DBR_ROOM_SPARING;
    }
    enum dbr_full_use use = is_system ? DBR_FULL_NOTHING : dbr_full_use_of(transaction);
    bool is_sql = use == DBR_FULL_STATEMENTS;
    if (use == DBR_FULL_KEYS || need->bytes > DBR_ROOM_SMALL_MAX ||
        (is_sql && need->growth > DBR_ROOM_GROWTH)) {
        return DBR_ROOM_SPARING;
    }
    bool is_vital = use == DBR_FULL_NOTHING || (is_sql && need->growth == 0);
    return is_vital && need->bytes <= DBR_ROOM_VITAL_MAX ? DBR_ROOM_VITAL
                                                         : DBR_ROOM_SMALL;
}

/* ---- Debts ------------------------------------------------------------------------ */

static void remove_oldest(struct dbr_room_debts *debts)
{
    memmove(debts->items, debts->items + 1, --debts->n * sizeof(*debts->items));
}

/* A member applies old entries one after the other, and only their growth stays. So the
 * debts of one that is far behind do not add up. */
static void merge_oldest(struct dbr_room_debts *debts)
{
    const struct dbr_room_need *older = &debts->items[0].need;
    struct dbr_room_need *newer = &debts->items[1].need;
    uint64_t bytes = older->growth + newer->bytes;
    newer->bytes = bytes > older->bytes ? bytes : older->bytes;
    newer->growth += older->growth;
    remove_oldest(debts);
}

void dbr_room_add_debt(struct dbr_room_debts *debts, uint64_t index,
                       const struct dbr_room_need *need)
{
    if (debts->n == 0 || debts->items[debts->n - 1].need.bytes >= DEBT_BYTES) {
        if (debts->n == DBR_ROOM_DEBTS) {
            merge_oldest(debts);
        }
        debts->items[debts->n++] = (struct dbr_room_debt){0};
    }
    struct dbr_room_debt *last = &debts->items[debts->n - 1];
    last->index = index;
    last->need.bytes += need->bytes;
    last->need.growth += need->growth;
}

static uint64_t debts_behind(const struct dbr_room_debts *debts, uint64_t index)
{
    uint64_t bytes = 0;
    for (size_t i = debts->n; i > 0 && debts->items[i - 1].index > index; i--) {
        bytes += debts->items[i - 1].need.bytes;
    }
    return bytes;
}

/* ---- Disks ------------------------------------------------------------------------ */

void dbr_room_look(struct dbr_room *out, const struct dbr_consensus *consensus,
                   struct dbr_room_debts *debts)
{
    struct dbr_consensus_status status;
    dbr_consensus_status(consensus, &status);
    uint64_t self = status.id;
    out->voters[0] = (struct dbr_room_voter){"", dbr_consensus_room_of(consensus, self)};
    out->n = 1;
    out->n_voters = 0;
    out->debts = debts;
    uint64_t paid = out->voters[0].disk.index;
    if (debts->term != status.term) {
        *debts = (struct dbr_room_debts){.term = status.term, .known_from = paid};
    }
    for (size_t i = 0; i < status.n_servers; i++) {
        const struct dbr_server *server = &status.servers[i];
        struct dbr_disk_room disk = dbr_consensus_room_of(consensus, server->id);
        out->n_voters += server->role == DBR_SERVER_VOTER;
        if (server->id == self) {
            out->voters[0].address = server->address;
        } else if (server->role == DBR_SERVER_VOTER && disk.reserve_bytes != 0 &&
                   out->n < DBR_CONSENSUS_SERVERS_MAX) {
            out->voters[out->n++] = (struct dbr_room_voter){server->address, disk};
            paid = disk.index < paid ? disk.index : paid;
        }
    }
    while (debts->n > 0 && debts->items[0].index <= paid) {
        debts->known_from = debts->items[0].index;
        remove_oldest(debts);
    }
}

static uint64_t less(uint64_t bytes, uint64_t taken)
{
    return bytes > taken ? bytes - taken : 0;
}

/* The bytes that a write of this rank must leave. */
static uint64_t kept_from(const struct dbr_disk_room *disk, enum dbr_room_rank rank)
{
    uint64_t reserve = disk->reserve_bytes;
    return rank == DBR_ROOM_ORDINARY  ? disk->owed_bytes + reserve
           : rank == DBR_ROOM_SPARING ? disk->owed_bytes + reserve / 2
                                      : reserve / 8;
}

/* The bytes that it may use, before debts. */
static uint64_t room_for(const struct dbr_disk_room *disk, enum dbr_room_rank rank)
{
    return disk->is_full ? 0 : less(disk->free_bytes, kept_from(disk, rank));
}

static void explain(struct dbr_room_refusal *out, const struct dbr_room_voter *voter,
                    const char *needs, uint64_t kept)
{
    (void)snprintf(out->why, sizeof(out->why),
                   "the disk of the member %s has no room, so nothing has changed: the "
                   "write needs %s; %" PRIu64 " bytes are free, and %" PRIu64
                   " must stay "
                   "free: delete data, or make room on this disk",
                   voter->address, needs, voter->disk.free_bytes, kept);
}

/* False: `out` says why. */
static bool fits_at(struct dbr_room_refusal *out, const struct dbr_room *room,
                    const struct dbr_room_voter *voter, enum dbr_room_rank rank,
                    uint64_t bytes)
{
    char needs[40] = "some bytes";
    uint64_t debts = debts_behind(room->debts, voter->disk.index);
    uint64_t left = less(room_for(&voter->disk, rank), debts);
    if (bytes < left) {
        return true;
    }
    if (bytes > 0) {
        (void)snprintf(needs, sizeof(needs), "%" PRIu64 " bytes", bytes);
    }
    struct dbr_disk_room later = voter->disk;
    later.free_bytes += later.returning_bytes;
    out->outlook = bytes >= room_for(&later, rank)        ? DBR_ROOM_LACKS
                   : debts > later.reserve_bytes / LITTLE ? DBR_ROOM_NOT_KNOWN
                                                          : DBR_ROOM_COMES_BACK;
    explain(out, voter, needs, kept_from(&voter->disk, rank) + debts);
    return false;
}

static bool fits_all(struct dbr_room_refusal *out, const struct dbr_room *room,
                     enum dbr_room_rank rank, uint64_t bytes)
{
    size_t n_fitting = 0;
    size_t n_sure = 0;
    for (size_t i = 0; i < room->n; i++) {
        const struct dbr_room_voter *voter = &room->voters[i];
        bool may_lack = i > 0 && dbr_disk_room_is_filled(&voter->disk);
        if (fits_at(out, room, voter, rank, bytes)) {
            n_fitting++;
            n_sure += voter->disk.index >= room->debts->known_from;
        } else if (!may_lack) {
            return false;
        }
    }
    if (n_fitting < room->n && n_fitting <= room->n_voters / 2) {
        return false;
    }
    if (n_sure <= room->n_voters / 2 &&
        bytes > room->voters[0].disk.reserve_bytes / LITTLE) {
        out->outlook = DBR_ROOM_NOT_KNOWN;
        (void)snprintf(out->why, sizeof(out->why),
                       "no majority of the voters has told its room yet");
        return false;
    }
    return true;
}

bool dbr_room_fits(struct dbr_room_refusal *out, const struct dbr_room *room,
                   enum dbr_room_rank rank, uint64_t bytes)
{
    if (rank != DBR_ROOM_VITAL) {
        return fits_all(out, room, rank, bytes);
    }
    /* If no room comes back, it is the only way out. The log and the WAL may hold it in
     * the room that they have. */
    return bytes <= TINY_BYTES || fits_all(out, room, DBR_ROOM_SMALL, bytes) ||
           (out->outlook == DBR_ROOM_LACKS &&
            bytes <= room->voters[0].disk.reserve_bytes / 4);
}

bool dbr_room_is_better_at(const struct dbr_room *room, const char *address)
{
    static const enum dbr_room_rank ranks[] = {DBR_ROOM_SMALL, DBR_ROOM_SPARING,
                                               DBR_ROOM_ORDINARY};
    struct dbr_room_refusal refusal;
    size_t at = 1;
    while (at < room->n && strcmp(room->voters[at].address, address) != 0) {
        at++;
    }
    if (at == room->n || !dbr_disk_room_is_filled(&room->voters[0].disk) ||
        dbr_disk_room_is_filled(&room->voters[at].disk)) {
        return false;
    }
    struct dbr_room there = *room;
    there.voters[0] = room->voters[at];
    there.voters[at] = room->voters[0];
    for (size_t i = 0; i < DBR_COUNT(ranks); i++) {
        if (!fits_all(&refusal, room, ranks[i], 0) &&
            fits_all(&refusal, &there, ranks[i], 0)) {
            return true;
        }
    }
    return false;
}

void dbr_room_explain_own(struct dbr_room_refusal *out, const struct dbr_room *room)
{
    const struct dbr_room_voter *self = &room->voters[0];
    out->outlook = DBR_ROOM_LACKS;
    explain(out, self, "more for its temporary files",
            kept_from(&self->disk, DBR_ROOM_SMALL));
}

void dbr_room_explain_other(struct dbr_room_refusal *out,
                            const struct dbr_consensus *consensus, uint64_t server,
                            uint64_t bytes)
{
    char needs[40];
    struct dbr_consensus_status status;
    struct dbr_room_voter voter = {"", dbr_consensus_room_of(consensus, server)};
    dbr_consensus_status(consensus, &status);
    for (size_t i = 0; i < status.n_servers; i++) {
        if (status.servers[i].id == server) {
            voter.address = status.servers[i].address;
        }
    }
    (void)snprintf(needs, sizeof(needs), "%" PRIu64 " bytes", bytes);
    out->outlook = DBR_ROOM_LACKS;
    uint64_t kept = kept_from(&voter.disk, DBR_ROOM_SMALL);
    if (less(voter.disk.free_bytes, kept) < bytes) {
        explain(out, &voter, needs, kept);
        return;
    }
    /* Its last report is too old, or bytes are not what it lacks. */
    (void)snprintf(out->why, sizeof(out->why),
                   "the disk of the member %s has no room, so nothing has changed: the "
                   "write needs %s: check the free space and the inodes of this disk",
                   voter.address, needs);
}
