#include "api/recover/addresses.h"

#include "base/check.h"
#include "base/detail.h"
#include "consensus/configuration.h"
#include "runtime/folder_address.h"

debros_bytes dbr_recover_last_configuration(const struct dbr_log_state *log)
{
    for (size_t i = log->n_entries; i-- > 0;) {
        if (log->entries[i].type == DBR_ENTRY_CHANGE) {
            return log->entries[i].data;
        }
    }
    return log->configuration;
}

static bool has_text(const struct dbr_buf *lines, const char *text)
{
    size_t len = strlen(text);
    for (size_t at = 0; at + len <= lines->len; at++) {
        if (memcmp(lines->data + at, text, len) == 0) {
            return true;
        }
    }
    return false;
}

/* Those of the peer `id`; with "", all. */
static void add(struct dbr_buf *lines, const struct dbr_multiaddr *addrs, size_t n,
                const char *id)
{
    char text[DBR_MULTIADDR_TEXT_SIZE];
    for (size_t i = 0; i < n; i++) {
        if (strstr(dbr_multiaddr_text(&addrs[i], text), id) != NULL &&
            !has_text(lines, text)) {
            dbr_buf_printf(lines, "%s\n", text);
        }
    }
}

int dbr_recover_addresses_complete(struct dbr_buf *lines,
                                   const struct dbr_address_sources *from,
                                   debros_detail *detail)
{
    struct dbr_multiaddr addrs[DBR_FOLDER_MAX_ADDRS];
    struct dbr_configuration last = {0};
    char self[DBR_PEER_ID_TEXT_SIZE];
    int err = dbr_configuration_decode(&last, dbr_recover_last_configuration(from->log));
    if (err != 0) {
        return dbr_detail_set(detail, err, "%s: the voters cannot be read: %s",
                              from->folder, debros_strerror(err));
    }
    dbr_peer_id_text(&from->self, self);
    size_t n = dbr_folder_address_read(addrs, DBR_COUNT(addrs), from->folder,
                                       DBR_FOLDER_MEMBERS_FILE);
    add(lines, addrs, n, "");
    n = dbr_folder_address_decode(addrs, DBR_COUNT(addrs), from->removed);
    for (size_t i = 0; i < last.n; i++) {
        const char *id = last.servers[i].address;
        if (strcmp(id, self) == 0) {
            continue;
        }
        add(lines, addrs, n, id);
        add(lines, from->file->members, from->file->n_members, id);
        bool is_relayed = has_text(from->relayed, id);
        if (last.servers[i].role == DBR_SERVER_VOTER && !lines->failed &&
            (is_relayed || !has_text(lines, id))) {
            err = dbr_detail_set(detail, DEBROS_ECONFLICT,
                                 "the voter %s may run and have more writes, and %s: "
                                 "make sure that all others are off, and add --lose-data",
                                 id,
                                 is_relayed ? "only a member can ask it, through a relay"
                                            : "this folder has no address to ask it");
        }
    }
    dbr_configuration_finish(&last);
    return err;
}
