#include "runtime/key_source.h"

#include <errno.h>

#include "files/user_file.h"
#include "os/mutex.h"

#define PIPES_MAX 16 /* a further pipe replaces the oldest one */

static struct {
    struct dbr_mutex lock; /* also keeps two threads from sharing the bytes of a pipe */
    struct pipe_key {
        uint64_t device;
        uint64_t inode;
        struct dbr_key_bytes bytes;
    } all[PIPES_MAX];
    size_t n;
} pipes = {.lock = DBR_MUTEX_INIT};

static int read_all(struct dbr_key_bytes *out, struct dbr_user_file *file)
{
    int number = dbr_user_file_read(out->data, &out->len, DBR_KEY_SOURCE_MAX, file);
    out->data[out->len] = '\0';
    return number;
}

static int read_pipe(struct dbr_key_bytes *out, struct dbr_user_file *file)
{
    struct pipe_key *known = NULL;
    dbr_mutex_lock(&pipes.lock);
    int number = read_all(out, file);
    for (size_t i = 0; i < pipes.n && i < PIPES_MAX; i++) {
        if (pipes.all[i].device == file->device && pipes.all[i].inode == file->inode) {
            known = &pipes.all[i];
        }
    }
    if (number == 0 && out->len > 0) {
        known = known != NULL ? known : &pipes.all[pipes.n++ % PIPES_MAX];
        *known = (struct pipe_key){file->device, file->inode, *out};
    } else if (number == 0 && known != NULL) {
        *out = known->bytes;
    }
    dbr_mutex_unlock(&pipes.lock);
    return number;
}

bool dbr_key_source_read(struct dbr_key_bytes *out, const char *path)
{
    struct dbr_user_file file;
    int number = dbr_user_file_open(&file, path, true);
    if (number == 0) {
        number = file.is_pipe ? read_pipe(out, &file) : read_all(out, &file);
        dbr_user_file_close(&file);
    }
    errno = number;
    return number == 0;
}
