#include "runtime/folder_address.h"

#include <stdio.h>
#include <string.h>

#include "files/user_file.h"

#define TEMPORARY DBR_FOLDER_MEMBERS_FILE ".tmp"
#define FILE_MAX  (DBR_FOLDER_MAX_ADDRS * DBR_MULTIADDR_TEXT_SIZE)

void dbr_folder_address_encode(struct dbr_buf *out, const struct dbr_members *members,
                               const struct dbr_peer_id *self)
{
    char text[DBR_MULTIADDR_TEXT_SIZE];
    size_t n = 0;
    for (size_t i = 0; i < members->n && n < DBR_FOLDER_MAX_MEMBERS; i++) {
        const struct dbr_member *member = &members->items[i];
        if (member->n_addrs == 0 || dbr_peer_id_equal(&member->peer, self)) {
            continue;
        }
        n++;
        for (size_t k = 0; k < member->n_addrs && k < DBR_FOLDER_MEMBER_ADDRS; k++) {
            struct dbr_multiaddr addr = member->addrs[k];
            if (dbr_multiaddr_set_peer(&addr, &member->peer) == 0) {
                dbr_buf_printf(out, "%s\n", dbr_multiaddr_text(&addr, text));
            }
        }
    }
}

/* People write such files too, and their editors add a BOM, CR or blanks. */
static const char *trim(char *line, size_t len)
{
    while (len > 0 && strchr(" \t\r", line[len - 1]) != NULL) {
        len--;
    }
    line[len] = '\0';
    line += strncmp(line, "\xef\xbb\xbf", 3) == 0 ? 3 : 0;
    return line + strspn(line, " \t");
}

size_t dbr_folder_address_decode(struct dbr_multiaddr *out, size_t max, debros_bytes text)
{
    char line[DBR_MULTIADDR_TEXT_SIZE];
    size_t n = 0;
    size_t len = 0;
    for (size_t i = 0; i <= text.len && n < max; i++) {
        struct dbr_peer_id peer;
        if (i < text.len && text.data[i] != '\n') {
            line[len < sizeof(line) ? len++ : 0] = (char)text.data[i];
            continue;
        }
        if (len < sizeof(line)) {
            n += dbr_multiaddr_parse(&out[n], trim(line, len), NULL) == 0 &&
                 dbr_multiaddr_peer(&out[n], &peer) && dbr_multiaddr_is_dialable(&out[n]);
        }
        len = 0;
    }
    return n;
}

int dbr_folder_address_write(struct dbr_fs *fs, debros_bytes text)
{
    struct dbr_file *file = NULL;
    if (text.len == 0) {
        return dbr_fs_remove_if_there(fs, DBR_FOLDER_MEMBERS_FILE);
    }
    int err = fs->ops->open(fs, &file, TEMPORARY, DBR_FS_CREATE);
    if (err != 0) {
        return err;
    }
    err = fs->ops->truncate(fs, file, 0);
    err = err == 0 ? fs->ops->write(fs, file, text.data, text.len, 0) : err;
    fs->ops->close(fs, file);
    err = err == 0 ? fs->ops->rename(fs, TEMPORARY, DBR_FOLDER_MEMBERS_FILE) : err;
    if (err != 0) {
        (void)fs->ops->remove(fs, TEMPORARY);
    }
    return err;
}

/* Not through files/fs.h, which would create the folder. */
size_t dbr_folder_address_read(struct dbr_multiaddr *out, size_t max, const char *folder,
                               const char *name)
{
    char path[DBR_USER_PATH_MAX];
    struct dbr_buf text = {0};
    (void)snprintf(path, sizeof(path), "%s/%s", folder, name);
    struct dbr_user_file file;
    if (dbr_user_file_open(&file, path, false) != 0) {
        return 0;
    }
    size_t len = 0;
    uint8_t *place = dbr_buf_reserve(&text, FILE_MAX);
    bool is_read = place != NULL && dbr_user_file_read(place, &len, FILE_MAX, &file) == 0;
    dbr_user_file_close(&file);
    size_t n = is_read ? dbr_folder_address_decode(out, max, dbr_bytes(place, len)) : 0;
    dbr_buf_finish(&text);
    return n;
}

size_t dbr_folder_address_read_own(struct dbr_multiaddr out[2], const char *folder)
{
    struct dbr_multiaddr all[DBR_FOLDER_MAX_ADDRS];
    size_t n_all =
        dbr_folder_address_read(all, DBR_FOLDER_MAX_ADDRS, folder, DBR_FOLDER_OWN_FILE);
    size_t n = 0;
    bool is_loopback = false;
    for (size_t i = 0; i < n_all && !is_loopback; i++) {
        struct dbr_endpoint endpoint;
        is_loopback = dbr_multiaddr_endpoint(&all[i], &endpoint) &&
                      dbr_endpoint_is_loopback(&endpoint);
        if (i == 0 || is_loopback) {
            out[n++] = all[i];
        }
    }
    return n;
}
