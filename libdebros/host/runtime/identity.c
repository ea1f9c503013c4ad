#include "runtime/identity.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/detail.h"
#include "base/secret/secret.h"
#include "crypto/hash.h"
#include "files/denied.h"
#include "files/local.h"
#include "files/user_file.h"
#include "multi/base58.h"
#include "multi/multibase.h"
#include "multi/peer_id.h"
#include "runtime/key_source.h"

#define MARK_SIZE 8 /* bytes of the public key, in the name of an unfinished file */

static int fail(debros_detail *detail, const char *what, const char *path, int number)
{
    if (number == EACCES || number == EPERM) {
        return dbr_denied(path, detail);
    }
    int err = dbr_local_error(number);
    err = err == DEBROS_ELIMIT || err == DEBROS_ENOMEM ? DEBROS_EIO : err;
    return dbr_detail_set(detail, err, "cannot %s key file '%s': %s", what, path,
                          strerror(number));
}

int dbr_identity_parse(struct dbr_keypair *out, const char *text)
{
    const size_t prefix = strlen(DBR_KEY_PREFIX);
    char plain[DBR_KEY_SOURCE_MAX + 1];
    uint8_t message[DBR_PRIVATE_KEY_MESSAGE_SIZE];
    if (strlen(text) >= sizeof(plain) || debros_secret_kind(text) != DEBROS_SECRET_KEY) {
        return DEBROS_EINVAL;
    }
    size_t len = dbr_secret_strip(plain, text);
    int n = dbr_base64url_decode(message, sizeof(message), plain + prefix, len - prefix);
    int err = n < 0 ? DEBROS_EINVAL
                    : dbr_private_key_decode(out, dbr_bytes(message, (size_t)n));
    dbr_wipe(plain, sizeof(plain));
    dbr_wipe(message, sizeof(message));
    return err;
}

/* `path` is a secret, but not a complete key. */
static int refuse_secret(const char *path, debros_detail *detail)
{
    enum debros_secret kind = debros_secret_kind(path);
    if (kind == DEBROS_SECRET_HTTP_TOKEN) {
        return dbr_detail_set(detail, DEBROS_EINVAL,
                              "the identity is an HTTP token, which works only over "
                              "HTTP: name a key file");
    }
    if (kind == DEBROS_SECRET_JOIN_TOKEN || kind == DEBROS_SECRET_ACCESS_CODE) {
        return dbr_detail_set(detail, DEBROS_EINVAL,
                              "the identity is %s, not a key: name a key file, or use "
                              "the text from `debros identity export FILE`",
                              kind == DEBROS_SECRET_JOIN_TOKEN ? "a join token"
                                                               : "an access code");
    }
    return dbr_detail_set(detail, DEBROS_EINVAL,
                          "the text of the key is damaged: copy all that `debros "
                          "identity export FILE` printed, without quotes");
}

static int load_file(struct dbr_keypair *out, const char *path, debros_detail *detail)
{
    struct dbr_key_bytes bytes;
    if (!dbr_key_source_read(&bytes, path)) {
        return dbr_secret_is_name(path) && errno != EACCES
                   ? refuse_secret(path, detail)
                   : fail(detail, errno == EISDIR ? "read" : "open", path, errno);
    }
    bool is_empty = bytes.len == 0;
    bool is_key = dbr_private_key_decode(out, dbr_bytes(bytes.data, bytes.len)) == 0 ||
                  dbr_identity_parse(out, bytes.data) == 0;
    dbr_wipe(&bytes, sizeof(bytes));
    if (is_key) {
        return 0;
    }
    if (dbr_user_file_is_pipe(path)) {
        return dbr_detail_set(detail, DEBROS_EINVAL,
                              "'%s' %s: send a key file through it, or the text from "
                              "`debros identity export FILE`",
                              path, is_empty ? "is empty" : "has a damaged key");
    }
    return dbr_detail_set(detail, DEBROS_EINVAL,
                          "key file '%s' is damaged: restore it from a copy; the "
                          "node never replaces it with a new key",
                          path);
}

int dbr_identity_load(struct dbr_keypair *out, const char *path, debros_detail *detail)
{
    if (debros_secret_kind(path) != DEBROS_SECRET_KEY) {
        return load_file(out, path, detail);
    }
    return dbr_identity_parse(out, path) == 0 ? 0 : refuse_secret(path, detail);
}

int dbr_identity_save(const struct dbr_keypair *keypair, const char *path,
                      debros_detail *detail)
{
    char temporary[DBR_USER_PATH_MAX];
    if (dbr_secret_is_name(path) || debros_secret_kind(path) == DEBROS_SECRET_KEY) {
        return dbr_detail_set(detail, DEBROS_EINVAL,
                              "the name of the new key file is a secret: choose a name "
                              "such as app.key");
    }
    /* Other processes may create this file too, each with another key. */
    char mark[2 * MARK_SIZE + 1];
    dbr_hex_encode(mark, dbr_bytes(keypair->public_key, MARK_SIZE));
    if (snprintf(temporary, sizeof(temporary), "%s.%s.new", path, mark) >=
        (int)sizeof(temporary)) {
        return dbr_detail_set(detail, DEBROS_EINVAL,
                              "the path of a key file is too long");
    }
    uint8_t message[DBR_PRIVATE_KEY_MESSAGE_SIZE];
    dbr_private_key_encode(message, keypair);
    int number =
        dbr_user_file_create(path, temporary, dbr_bytes(message, sizeof(message)));
    dbr_wipe(message, sizeof(message));
    return number == 0 ? 0 : fail(detail, "create", path, number);
}

int dbr_identity_load_or_create(struct dbr_keypair *out, const char *path,
                                struct dbr_rng *rng, debros_detail *detail)
{
    int err = dbr_identity_load(out, path, detail);
    if (err != DEBROS_ENOTFOUND) {
        return err;
    }
    dbr_keypair_generate(out, rng);
    err = dbr_identity_save(out, path, detail);
    if (err == DEBROS_EEXISTS) {
        err = dbr_identity_load(out, path, detail); /* another process has created it
                                                       first */
    }
    if (err != 0) {
        dbr_keypair_wipe(out);
    }
    return err;
}
