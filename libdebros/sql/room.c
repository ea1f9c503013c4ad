#include "sql/room.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "sql/full.h"

#define DEBT_BYTES (1u << 20) /* smaller debts share an item */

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

static void remove_debt(struct dbr_room_debts *debts, size_t at)
{
    memmove(debts->items + at, debts->items + at + 1,
            (--debts->n - at) * sizeof(*debts->items));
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
    remove_debt(debts, 0);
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
    out->voters[0] = (struct dbr_room_voter){
        status.leader_address, dbr_consensus_room_of(consensus, status.leader)};
    out->n = 1;
    out->n_voters = 0;
    out->debts = debts;
    uint64_t paid = out->voters[0].disk.index;
    for (size_t i = 0; i < status.n_servers; i++) {
        const struct dbr_server *server = &status.servers[i];
        struct dbr_disk_room disk = dbr_consensus_room_of(consensus, server->id);
        out->n_voters += server->role == DBR_SERVER_VOTER;
        if (server->role == DBR_SERVER_VOTER && server->id != status.leader &&
            disk.reserve_bytes != 0 && out->n < DBR_CONSENSUS_SERVERS_MAX) {
            out->voters[out->n++] = (struct dbr_room_voter){server->address, disk};
            paid = disk.index < paid ? disk.index : paid;
        }
    }
    while (debts->n > 0 && debts->items[0].index <= paid) {
        remove_debt(debts, 0);
    }
}

static uint64_t less(uint64_t bytes, uint64_t taken)
{
    return bytes > taken ? bytes - taken : 0;
}

/* The bytes that a write of this rank may use, before debts. */
static uint64_t room_for(const struct dbr_disk_room *disk, enum dbr_room_rank rank)
{
    uint64_t reserve = disk->reserve_bytes;
    uint64_t kept = rank == DBR_ROOM_ORDINARY  ? disk->owed_bytes + reserve
                    : rank == DBR_ROOM_SPARING ? disk->owed_bytes + reserve / 2
                                               : reserve / 8;
    return disk->is_full ? 0 : less(disk->free_bytes, kept);
}

static void explain(struct dbr_room_refusal *out, const struct dbr_room_voter *voter,
                    const char *needs, uint64_t room)
{
    (void)snprintf(out->why, sizeof(out->why),
                   "the disk of the member %s has no room, so nothing has changed: "
                   "the write needs %s, and %" PRIu64 " bytes are free beside the "
                   "reserve of %" PRIu64 ": delete data, or make room on this disk",
                   voter->address, needs, room, voter->disk.reserve_bytes);
}

bool dbr_room_fits(struct dbr_room_refusal *out, const struct dbr_room *room,
                   enum dbr_room_rank rank, uint64_t bytes)
{
    size_t n_spare = room->n_voters > 0 ? (room->n_voters - 1) / 2 : 0;
    for (size_t i = 0; rank != DBR_ROOM_VITAL && i < room->n; i++) {
        const struct dbr_room_voter *voter = &room->voters[i];
        uint64_t before = room_for(&voter->disk, rank);
        uint64_t left = less(before, debts_behind(room->debts, voter->disk.index));
        if (bytes < left) {
            continue;
        }
        /* One disk that others have filled must not keep anybody from making room. */
        if (i > 0 && n_spare > 0 && (voter->disk.is_full || rank == DBR_ROOM_SMALL)) {
            n_spare--;
            continue;
        }
        char needs[40] = "some bytes";
        if (bytes > 0) {
            (void)snprintf(needs, sizeof(needs), "%" PRIu64 " bytes", bytes);
        }
        out->may_pass = bytes < before;
        explain(out, voter, needs, left);
        return false;
    }
    return true;
}

void dbr_room_explain_own(struct dbr_room_refusal *out, const struct dbr_room *room)
{
    const struct dbr_room_voter *self = &room->voters[0];
    out->may_pass = false;
    explain(out, self, "more for its temporary files",
            room_for(&self->disk, DBR_ROOM_ORDINARY));
}
