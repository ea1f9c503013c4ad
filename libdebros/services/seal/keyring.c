#include "seal/keyring.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/reader.h"
#include "crypto/hash.h"
#include "multi/peer_id.h"

#define MAGIC        "debros-keyring-1"
#define OWNER_MAGIC  "debros-seal-owner-1"
#define KEY_MAGIC    "debros-seal-fingerprint-1"
#define NAME_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"

static const struct dbr_seal_place history_place = {.kind = DBR_SEAL_HISTORY};

/* The bytes that the creator signs for an owner. */
struct appointment {
    char magic[sizeof(OWNER_MAGIC)];
    struct dbr_seal_name name;
    uint8_t owner[DBR_PUBLIC_KEY_SIZE];
    uint8_t revision[4];
};
_Static_assert(sizeof(struct appointment) == 152, "a stored format without padding");

bool dbr_seal_name_parse(struct dbr_seal_name *out, const char *text)
{
    const char *slash = strchr(text, '/');
    struct dbr_peer_id id;
    memset(out, 0, sizeof(*out));
    if (slash != NULL) {
        if (dbr_peer_id_parse(&id, text, (size_t)(slash - text)) != 0 ||
            !dbr_peer_id_key(&id, out->creator) ||
            dbr_bytes_is_zero(dbr_bytes(out->creator, sizeof(out->creator)))) {
            return false;
        }
        text = slash + 1;
    }
    size_t len = strspn(text, NAME_LETTERS);
    if (len == 0 || len > DBR_SEAL_NAME_MAX || text[len] != '\0') {
        return false;
    }
    memcpy(out->text, text, len);
    return true;
}

void dbr_keyring_finish(struct dbr_keyring *ring)
{
    if (ring->keys.key != NULL) {
        dbr_wipe(ring->keys.key, ring->keys.epoch * DBR_BOX_KEY_SIZE);
    }
    dbr_free(ring->keys.key);
    dbr_free(ring->readers);
    memset(ring, 0, sizeof(*ring));
}

struct dbr_seal_reader *dbr_keyring_find(const struct dbr_keyring *ring,
                                         const uint8_t public_key[DBR_PUBLIC_KEY_SIZE])
{
    for (uint32_t i = 0; i < ring->n_readers; i++) {
        if (memcmp(ring->readers[i].public_key, public_key, DBR_PUBLIC_KEY_SIZE) == 0) {
            return &ring->readers[i];
        }
    }
    return NULL;
}

static struct appointment appointment_of(const struct dbr_keyring *ring,
                                         const struct dbr_seal_reader *reader)
{
    struct appointment out = {.magic = OWNER_MAGIC, .name = ring->name};
    memcpy(out.owner, reader->public_key, sizeof(out.owner));
    for (int i = 0; i < 4; i++) {
        out.revision[i] = (uint8_t)(reader->appointed >> (8 * i));
    }
    return out;
}

void dbr_keyring_appoint(const struct dbr_keyring *ring, struct dbr_seal_reader *reader,
                         const struct dbr_keypair *creator)
{
    reader->appointed = ring->revision;
    struct appointment text = appointment_of(ring, reader);
    dbr_sign(reader->appointment, dbr_bytes(&text, sizeof(text)), creator);
}

static size_t history_size(const struct dbr_keyring *ring)
{
    return (size_t)(ring->keys.epoch - 1) * DBR_BOX_KEY_SIZE;
}

void dbr_keyring_encode(struct dbr_buf *out, const struct dbr_keyring *ring,
                        const struct dbr_keypair *me, struct dbr_rng *rng)
{
    const struct dbr_seal_reader *signer = dbr_keyring_find(ring, me->public_key);
    uint8_t signature[DBR_SIGNATURE_SIZE];
    dbr_assert(signer != NULL && out->len == 0);
    dbr_buf_str(out, MAGIC);
    dbr_buf_u8(out, (uint8_t)strlen(ring->name.text));
    dbr_buf_str(out, ring->name.text);
    dbr_buf_le32(out, ring->revision);
    dbr_buf_le32(out, ring->keys.epoch);
    dbr_buf_le32(out, ring->n_readers);
    dbr_buf_le32(out, (uint32_t)(signer - ring->readers));
    for (uint32_t i = 0; i < ring->n_readers; i++) {
        const struct dbr_seal_reader *reader = &ring->readers[i];
        dbr_buf_add(out, reader->public_key, sizeof(reader->public_key));
        dbr_buf_add(out, reader->box, sizeof(reader->box));
        dbr_buf_le32(out, reader->appointed);
        if (reader->appointed != 0) {
            dbr_buf_add(out, reader->appointment, sizeof(reader->appointment));
        }
    }
    uint8_t *history = dbr_buf_extend(out, history_size(ring) + DBR_SEAL_OVERHEAD);
    if (history != NULL) {
        dbr_seal_encrypt(history, dbr_bytes(ring->keys.key, history_size(ring)),
                         &history_place, &ring->keys, rng);
        dbr_sign(signature, dbr_bytes(out->data, out->len), me);
        dbr_buf_add(out, signature, sizeof(signature));
    }
}

static void read_into(uint8_t *out, struct dbr_reader *r, size_t len)
{
    debros_bytes bytes = dbr_reader_bytes(r, len);
    if (!r->bad) {
        memcpy(out, bytes.data, len);
    }
}

static int parse(struct dbr_keyring *out, debros_bytes *history, debros_bytes record)
{
    struct dbr_reader r;
    dbr_reader_init(&r, record);
    debros_bytes magic = dbr_reader_bytes(&r, strlen(MAGIC));
    debros_bytes name = dbr_reader_bytes(&r, dbr_reader_u8(&r));
    out->revision = dbr_reader_le32(&r);
    out->keys.epoch = dbr_reader_le32(&r);
    out->n_readers = dbr_reader_le32(&r);
    out->signer = dbr_reader_le32(&r);
    if (r.bad || !dbr_bytes_equal(magic, dbr_bytes_str(MAGIC)) ||
        !dbr_bytes_equal(name, dbr_bytes_str(out->name.text)) || out->revision == 0 ||
        out->keys.epoch == 0 || out->keys.epoch > DBR_SEAL_EPOCHS_MAX ||
        out->n_readers > DBR_SEAL_READERS_MAX || out->signer >= out->n_readers) {
        return DEBROS_EAUTH;
    }
    out->readers = dbr_calloc(out->n_readers, sizeof(*out->readers));
    if (out->readers == NULL) {
        return DEBROS_ENOMEM;
    }
    for (uint32_t i = 0; i < out->n_readers; i++) {
        struct dbr_seal_reader *reader = &out->readers[i];
        read_into(reader->public_key, &r, sizeof(reader->public_key));
        read_into(reader->box, &r, sizeof(reader->box));
        reader->appointed = dbr_reader_le32(&r);
        if (reader->appointed != 0) {
            read_into(reader->appointment, &r, sizeof(reader->appointment));
        }
    }
    *history = dbr_reader_bytes(&r, history_size(out) + DBR_SEAL_OVERHEAD);
    read_into(out->signature, &r, sizeof(out->signature));
    return r.bad || dbr_reader_left(&r) > 0 ? DEBROS_EAUTH : 0;
}

static bool is_authentic(const struct dbr_keyring *ring, debros_bytes record)
{
    const struct dbr_seal_reader *signer = &ring->readers[ring->signer];
    uint32_t n_owners = 0;
    if (signer->appointed == 0 || ring->readers[0].appointed == 0 ||
        dbr_keyring_find(ring, ring->name.creator) != ring->readers ||
        !dbr_verify(ring->signature, DBR_SIGNATURE_SIZE,
                    dbr_bytes(record.data, record.len - DBR_SIGNATURE_SIZE),
                    signer->public_key)) {
        return false;
    }
    for (uint32_t i = 0; i < ring->n_readers; i++) {
        const struct dbr_seal_reader *reader = &ring->readers[i];
        struct appointment text = appointment_of(ring, reader);
        /* A reader with two entries would stay after its removal. */
        if (dbr_keyring_find(ring, reader->public_key) != reader) {
            return false;
        }
        if (reader->appointed != 0 &&
            (++n_owners > DBR_SEAL_OWNERS_MAX ||
             !dbr_verify(reader->appointment, DBR_SIGNATURE_SIZE,
                         dbr_bytes(&text, sizeof(text)), ring->name.creator))) {
            return false;
        }
    }
    return true;
}

static int unlock(struct dbr_keyring *ring, debros_bytes history,
                  const struct dbr_keypair *me)
{
    const struct dbr_seal_reader *reader = dbr_keyring_find(ring, me->public_key);
    struct dbr_seal_keys *keys = &ring->keys;
    if (reader == NULL) {
        return 0;
    }
    keys->key = dbr_calloc(keys->epoch, DBR_BOX_KEY_SIZE);
    if (keys->key == NULL) {
        return DEBROS_ENOMEM;
    }
    bool ok =
        dbr_seal_epoch(history) == keys->epoch &&
        dbr_box_unwrap(keys->key[keys->epoch - 1], reader->box, me) &&
        dbr_seal_decrypt((uint8_t *)keys->key, history, &history_place, keys) == NULL;
    return ok ? 0 : DEBROS_EAUTH;
}

int dbr_keyring_decode(struct dbr_keyring *out, debros_bytes record,
                       const struct dbr_seal_name *name, const struct dbr_keypair *me)
{
    debros_bytes history = {0};
    *out = (struct dbr_keyring){.name = *name};
    int err = parse(out, &history, record);
    if (err == 0) {
        err = is_authentic(out, record) ? unlock(out, history, me) : DEBROS_EAUTH;
    }
    if (err != 0) {
        dbr_keyring_finish(out);
    }
    return err;
}

bool dbr_keyring_follows(const struct dbr_keyring *next, const struct dbr_keyring *known)
{
    if (next->revision <= known->revision || next->keys.epoch < known->keys.epoch) {
        return false;
    }
    for (uint32_t i = 0; i < next->n_readers; i++) {
        const struct dbr_seal_reader *reader = &next->readers[i];
        if (reader->appointed != 0 && reader->appointed <= known->revision) {
            const struct dbr_seal_reader *old =
                dbr_keyring_find(known, reader->public_key);
            if (old == NULL || old->appointed != reader->appointed) {
                return false;
            }
        }
    }
    return next->keys.key == NULL || known->keys.key == NULL ||
           memcmp(next->keys.key, known->keys.key,
                  known->keys.epoch * DBR_BOX_KEY_SIZE) == 0;
}

void dbr_keyring_fingerprints(struct dbr_buf *out, const struct dbr_keyring *ring)
{
    for (uint32_t i = 0; i < ring->keys.epoch; i++) {
        uint8_t hash[DBR_SHA256_SIZE];
        dbr_hmac_sha256(hash, dbr_bytes_str(KEY_MAGIC), ring->keys.key[i]);
        dbr_buf_printf(out, "%02x%02x%02x%02x", hash[0], hash[1], hash[2], hash[3]);
    }
}
