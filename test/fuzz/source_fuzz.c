/* A file that a user restores: its checks, its schema and all its batches. As it is, and
 * with the checksums of a backup. */
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/alloc.h"
#include "db/backup/unload.h"
#include "fuzz.h"

#define MAX_SIZE ((size_t)32 * DBR_PAGE_SIZE)

static void unload(const char *path)
{
    struct dbr_unload *from = NULL;
    debros_detail detail = {.text = ""};
    int err = dbr_unload_open(&from, &(struct dbr_source){.path = path}, &detail);
    err = err == 0 ? dbr_unload_begin_all(from, &detail) : err;
    for (bool has_more = true; err == 0 && has_more;) {
        struct dbr_unload_batch batch;
        err = dbr_unload_next(from, &batch, &detail);
        has_more = batch.n > 0;
        dbr_unload_batch_finish(&batch);
    }
    dbr_assert(err == 0 || detail.text[0] != '\0');
    dbr_unload_close(from);
}

static void run(const uint8_t *data, size_t size)
{
    static const char *const endings[] = {"", "-wal", "-shm"};
    char path[] = "/tmp/debros-source-XXXXXX";
    int fd = mkstemp(path);
    dbr_assert(fd >= 0 && write(fd, data, size) == (ssize_t)size && close(fd) == 0);
    unload(path);
    for (size_t i = 0; i < DBR_COUNT(endings); i++) {
        char name[sizeof(path) + 4];
        (void)snprintf(name, sizeof(name), "%s%s", path, endings[i]);
        (void)unlink(name);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    size = size < MAX_SIZE ? size : MAX_SIZE;
    run(data, size);
    uint8_t *copy = dbr_memdup(data, size);
    for (size_t i = 0; i < size / DBR_PAGE_SIZE; i++) {
        dbr_page_seal(copy + i * DBR_PAGE_SIZE, (uint32_t)i + 1);
    }
    run(copy, size);
    dbr_free(copy);
    return 0;
}
