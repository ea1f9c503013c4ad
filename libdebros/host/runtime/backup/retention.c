#include "runtime/backup/retention.h"

#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/reader.h"
#include "crypto/hash.h"

#define SAME_MS     250U   /* the two clocks are not read at the same moment */
#define SET_BACK_MS 60000U /* a smaller step back is not worth a backup */
#define FORMAT      1U
#define FILE_BYTES  38U
#define CRC_BYTES   4U

enum content { GOOD, UNFINISHED, EMPTY };

static uint64_t minus(uint64_t a, uint64_t b)
{
    return a > b ? a - b : 0;
}

static uint64_t plus(uint64_t a, uint64_t b)
{
    return a > UINT64_MAX - b ? UINT64_MAX : a + b;
}

void dbr_retention_finish(struct dbr_retention *r)
{
    dbr_free(r->files);
    *r = (struct dbr_retention){0};
}

void dbr_retention_advance(struct dbr_retention *r, struct dbr_retention_time now)
{
    /* At least this time has passed, also if the machine has started again. */
    uint64_t steady = now.monotonic_ms >= r->at.monotonic_ms
                          ? now.monotonic_ms - r->at.monotonic_ms
                          : now.monotonic_ms;
    uint64_t wall = minus(now.wall_ms, r->at.wall_ms);
    /* But the folder may have moved to another machine. Then both clocks must agree. */
    uint64_t least = !r->is_running && minus(steady, wall) > SAME_MS ? wall : steady;
    uint64_t most = minus(wall, steady) > SAME_MS ? wall : steady;
    if (minus(plus(r->at.wall_ms, steady), now.wall_ms) > SET_BACK_MS) {
        most = UINT64_MAX;
    }
    for (size_t i = 0; i < r->n_files; i++) {
        r->files[i].min_age_ms = plus(r->files[i].min_age_ms, least);
        r->files[i].max_age_ms = plus(r->files[i].max_age_ms, most);
    }
    r->at = now;
    r->is_running = true;
}

size_t dbr_retention_set_origin(struct dbr_retention *r,
                                const struct dbr_retention_origin *origin)
{
    size_t forgotten = memcmp(&r->origin, origin, sizeof(*origin)) != 0 ? r->n_files : 0;
    r->n_files -= forgotten;
    r->origin = *origin;
    return forgotten;
}

/* ---- What is due ------------------------------------------------------------------ */

/* The operator's interval. Without one of the node, the operator may have set that of the
 * namespace. So a shorter one counts only when the earlier promise has ended. */
static uint64_t promised_interval(const struct dbr_retention *r,
                                  const struct dbr_retention_policy *policy)
{
    if (policy->node_interval_ms != 0) {
        return policy->node_interval_ms;
    }
    uint64_t ms = policy->own_interval_ms;
    for (size_t i = 0; i < r->n_files; i++) {
        const struct dbr_kept_backup *file = &r->files[i];
        if (file->interval_ms > ms &&
            file->min_age_ms < (uint64_t)file->interval_ms * policy->keep) {
            ms = file->interval_ms;
        }
    }
    return ms;
}

/* The age of the last file with at least this rank, by the clock of the rank. */
static uint64_t time_since(const struct dbr_retention *r, enum dbr_backup_rank rank,
                           bool counts_unfinished)
{
    for (size_t i = r->n_files; i-- > 0;) {
        const struct dbr_kept_backup *file = &r->files[i];
        if (file->rank >= rank && (counts_unfinished || !file->is_unfinished)) {
            return rank == DBR_BACKUP_PROVEN ? file->min_age_ms : file->max_age_ms;
        }
    }
    return UINT64_MAX;
}

uint64_t dbr_retention_wait_ms(const struct dbr_retention *r,
                               const struct dbr_retention_policy *policy)
{
    uint64_t scheduled =
        minus(promised_interval(r, policy), time_since(r, DBR_BACKUP_SCHEDULED, true));
    uint64_t extra =
        minus(policy->own_interval_ms, time_since(r, DBR_BACKUP_EXTRA, true));
    return policy->own_interval_ms != 0 && extra < scheduled ? extra : scheduled;
}

struct dbr_kept_backup *dbr_retention_add(struct dbr_retention *r,
                                          const struct dbr_retention_policy *policy,
                                          bool is_unfinished)
{
    uint64_t interval = promised_interval(r, policy);
    enum dbr_backup_rank rank = DBR_BACKUP_EXTRA;
    if (time_since(r, DBR_BACKUP_SCHEDULED, is_unfinished) >= interval) {
        bool is_proven = time_since(r, DBR_BACKUP_PROVEN, is_unfinished) >= interval;
        rank = is_proven ? DBR_BACKUP_PROVEN : DBR_BACKUP_SCHEDULED;
    }
    if (r->n_files == DBR_RETENTION_FILES_MAX) {
        dbr_retention_forget(r, 0);
    }
    struct dbr_kept_backup *files =
        dbr_realloc(r->files, (r->n_files + 1) * sizeof(*files));
    if (files == NULL) {
        return NULL;
    }
    uint32_t set_ms = policy->node_interval_ms != 0 ? policy->node_interval_ms
                                                    : policy->own_interval_ms;
    r->files = files;
    files[r->n_files] = (struct dbr_kept_backup){
        .interval_ms = set_ms, .rank = rank, .is_unfinished = is_unfinished};
    return &files[r->n_files++];
}

/* ---- What may go ------------------------------------------------------------------ */

void dbr_retention_forget(struct dbr_retention *r, size_t i)
{
    dbr_assert(i < r->n_files);
    r->n_files--;
    memmove(&r->files[i], &r->files[i + 1], (r->n_files - i) * sizeof(*r->files));
}

size_t dbr_retention_mark(struct dbr_retention *r, uint32_t keep)
{
    /* The later files that stay, with at least each rank. */
    uint32_t good[DBR_BACKUP_RANKS] = {0};
    uint32_t unfinished[DBR_BACKUP_RANKS] = {0};
    size_t n = 0;
    dbr_assert(keep > 0);
    for (size_t i = r->n_files; i-- > 0;) {
        struct dbr_kept_backup *file = &r->files[i];
        uint32_t *alike = file->is_unfinished ? unfinished : good;
        file->may_go = good[file->rank] >= keep || alike[file->rank] >= keep;
        n += file->may_go;
        for (size_t rank = 0; !file->may_go && rank <= file->rank; rank++) {
            alike[rank]++;
        }
    }
    return n;
}

/* ---- On disk ---------------------------------------------------------------------- */

void dbr_retention_encode(struct dbr_buf *out, const struct dbr_retention *r)
{
    size_t begin = out->len;
    dbr_buf_le32(out, FORMAT);
    dbr_buf_add(out, r->origin.cluster_id, sizeof(r->origin.cluster_id));
    dbr_buf_le64(out, r->origin.created);
    dbr_buf_le64(out, r->origin.groups);
    dbr_buf_le64(out, r->at.wall_ms);
    dbr_buf_le64(out, r->at.monotonic_ms);
    for (size_t i = 0; i < r->n_files; i++) {
        const struct dbr_kept_backup *file = &r->files[i];
        dbr_buf_le64(out, file->name_s);
        dbr_buf_le64(out, file->fingerprint);
        dbr_buf_le64(out, file->min_age_ms);
        dbr_buf_le64(out, file->max_age_ms);
        dbr_buf_le32(out, file->interval_ms);
        dbr_buf_u8(out, (uint8_t)file->rank);
        dbr_buf_u8(out, file->is_unfinished ? UNFINISHED : file->is_empty ? EMPTY : GOOD);
    }
    if (!out->failed) {
        dbr_buf_le32(out, dbr_crc32c(0, out->data + begin, out->len - begin));
    }
}

static void read_file(struct dbr_kept_backup *out, struct dbr_reader *in)
{
    out->name_s = dbr_reader_le64(in);
    out->fingerprint = dbr_reader_le64(in);
    out->min_age_ms = dbr_reader_le64(in);
    out->max_age_ms = dbr_reader_le64(in);
    out->interval_ms = dbr_reader_le32(in);
    uint8_t rank = dbr_reader_u8(in);
    uint8_t content = dbr_reader_u8(in);
    if (rank >= DBR_BACKUP_RANKS || content > EMPTY) {
        dbr_reader_fail(in);
        return;
    }
    out->rank = (enum dbr_backup_rank)rank;
    out->is_unfinished = content == UNFINISHED;
    out->is_empty = content == EMPTY;
}

int dbr_retention_decode(struct dbr_retention *out, debros_bytes bytes)
{
    struct dbr_reader in;
    struct dbr_retention r = {0};
    *out = r;
    dbr_reader_init(&in, bytes);
    uint32_t format = dbr_reader_le32(&in);
    debros_bytes id = dbr_reader_bytes(&in, sizeof(r.origin.cluster_id));
    r.origin.created = dbr_reader_le64(&in);
    r.origin.groups = dbr_reader_le64(&in);
    r.at.wall_ms = dbr_reader_le64(&in);
    r.at.monotonic_ms = dbr_reader_le64(&in);
    r.n_files = dbr_reader_left(&in) / FILE_BYTES;
    if (format != FORMAT || id.len == 0 || r.n_files > DBR_RETENTION_FILES_MAX ||
        dbr_reader_left(&in) % FILE_BYTES != CRC_BYTES) {
        return DEBROS_EPROTO;
    }
    memcpy(r.origin.cluster_id, id.data, id.len);
    r.files = dbr_calloc(r.n_files + 1, sizeof(*r.files));
    if (r.files == NULL) {
        return DEBROS_ENOMEM;
    }
    for (size_t i = 0; i < r.n_files; i++) {
        read_file(&r.files[i], &in);
    }
    if (dbr_reader_le32(&in) != dbr_crc32c(0, bytes.data, bytes.len - CRC_BYTES) ||
        in.bad) {
        dbr_retention_finish(&r);
        return DEBROS_EPROTO;
    }
    *out = r;
    return 0;
}
