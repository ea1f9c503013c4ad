/* Ten identities, and a seal that ALICE creates. */
#ifndef DBR_TEST_SEAL_FIXTURE_H
#define DBR_TEST_SEAL_FIXTURE_H

#include "crypto/system.h"
#include "multi/peer_id.h"
#include "seal/change.h"
#include "test.h"

enum { ALICE, BOB, CAROL, DAVE, PEOPLE = 10 };
enum action { ADD, APPOINT, REMOVE };

static struct dbr_rng rng;
static struct dbr_keypair people[PEOPLE];
static char ids[PEOPLE][DBR_PEER_ID_TEXT_SIZE];
static struct dbr_seal_name name = {.text = "cards"};

static int set_up(void **state)
{
    (void)state;
    int err = dbr_crypto_init();
    dbr_rng_seed(&rng, 1);
    for (int i = 0; i < PEOPLE; i++) {
        struct dbr_peer_id id;
        dbr_keypair_generate(&people[i], &rng);
        dbr_peer_id_from_key(&id, people[i].public_key);
        dbr_peer_id_text(&id, ids[i]);
    }
    memcpy(name.creator, people[ALICE].public_key, sizeof(name.creator));
    return err;
}

/* Replaces `ring` by its next revision. A zeroed ring is created. */
static inline int change(struct dbr_keyring *ring, int by, enum action action,
                         const char *peer)
{
    struct dbr_keyring next;
    struct dbr_seal_change what = {&name,
                                   ring->revision == 0 ? NULL : ring,
                                   &peer,
                                   1,
                                   action == REMOVE,
                                   action == APPOINT,
                                   &people[by],
                                   &rng};
    int err = dbr_seal_change(&next, &what, NULL);
    if (err == 0) {
        dbr_keyring_finish(ring);
        *ring = next;
    }
    return err;
}

/* One identity signs `ring`, and another one reads it. Replaces `out`. */
static inline int hand_over(struct dbr_keyring *out, const struct dbr_keyring *ring,
                            int from, int to)
{
    struct dbr_buf record = {0};
    dbr_keyring_encode(&record, ring, &people[from], &rng);
    dbr_keyring_finish(out);
    int err = record.failed ? DEBROS_ENOMEM
                            : dbr_keyring_decode(out, dbr_bytes(record.data, record.len),
                                                 &name, &people[to]);
    dbr_buf_finish(&record);
    return err;
}

#endif
