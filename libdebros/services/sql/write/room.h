/* Room on the disks, as the leader sees it. A committed entry cannot be refused: a member
 * without room for it stops, and so does a cluster without room at a majority. So the
 * leader runs a write, counts its pages, and proposes it only if it fits on the disk of
 * every voter that answers.
 *
 * Each member keeps a reserve, so that writes which make room still fit when others do
 * not. A voter whose disk something else has filled is left out like one that is down, if
 * the others are a majority. The leader cannot be left out, so it hands over. */
#ifndef DBR_SQL_WRITE_ROOM_H
#define DBR_SQL_WRITE_ROOM_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "command/job.h"
#include "consensus/consensus.h"

#define DBR_ROOM_DEBTS     16u
#define DBR_ROOM_VITAL_MAX (1u << 20)  /* bytes that a write of rank VITAL may need */
#define DBR_ROOM_SMALL_MAX (40u << 20) /* and of rank SMALL: for 16 MiB of pages */
#define DBR_ROOM_GROWTH    (64u << 10) /* of a deletion, for the record of its request */
#define DBR_ROOM_WHY_SIZE  400u

/* How much of the reserve a write may use. */
enum dbr_room_rank {
    DBR_ROOM_VITAL,   /* all: it keeps the cluster or a lock alive, or deletes little */
    DBR_ROOM_SMALL,   /* seven eighths: it deletes more, or takes a lock */
    DBR_ROOM_SPARING, /* half: no file grows, or it is allowed in a full namespace */
    DBR_ROOM_ORDINARY /* none */
};

/* What proposed entries still take of a disk that was measured before them. */
struct dbr_room_debts {
    struct dbr_room_debt {
        uint64_t index; /* of the last entry */
        struct dbr_room_need need;
    } items[DBR_ROOM_DEBTS]; /* the oldest first */
    size_t n;
    uint64_t term;
    uint64_t
        known_from; /* the debts up to this index are forgotten, or another leader's */
};

struct dbr_room_voter {
    const char *address;
    struct dbr_disk_room disk;
};

/* The voters that have told their room, this member first. */
struct dbr_room {
    struct dbr_room_voter voters[DBR_CONSENSUS_SERVERS_MAX];
    size_t n;
    size_t n_voters; /* with the others */
    const struct dbr_room_debts *debts;
};

struct dbr_room_refusal {
    enum {
        DBR_ROOM_LACKS,
        DBR_ROOM_COMES_BACK, /* it may fit after the next checkpoint
                              */
        DBR_ROOM_NOT_KNOWN   /* voters are silent, or behind with large entries */
    } outlook;
    char why[DBR_ROOM_WHY_SIZE];
};

enum dbr_room_rank dbr_room_rank_of(const struct dbr_sql_transaction *transaction,
                                    const struct dbr_room_need *need);
/* Asks the log, and forgets the debts that all disks have paid. */
void dbr_room_look(struct dbr_room *out, const struct dbr_consensus *consensus,
                   struct dbr_room_debts *debts);
/* Whether a write of this rank may use `bytes`. If not, `out` names the member. */
bool dbr_room_fits(struct dbr_room_refusal *out, const struct dbr_room *room,
                   enum dbr_room_rank rank, uint64_t bytes);
/* Whether this leader's disk is filled, and the voter at `address` as the leader would
 * accept writes that this one refuses. That voter's disk is not filled, so it stays. */
bool dbr_room_is_better_at(const struct dbr_room *room, const char *address);
/* The refusal of a write that has filled this member's disk while it ran. */
void dbr_room_explain_own(struct dbr_room_refusal *out, const struct dbr_room *room);
/* The refusal of a write whose `bytes` have not fitted at `server`. */
void dbr_room_explain_other(struct dbr_room_refusal *out,
                            const struct dbr_consensus *consensus, uint64_t server,
                            uint64_t bytes);
/* The entries up to `index` are proposed. */
void dbr_room_add_debt(struct dbr_room_debts *debts, uint64_t index,
                       const struct dbr_room_need *need);

#endif
