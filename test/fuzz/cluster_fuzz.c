/* Invites as text, and frames of /debros/cluster/1.0.0. What was decoded can be encoded
 * and decoded once more. */
#include "base/alloc.h"
#include "cluster/invite.h"
#include "cluster/clocks.h"
#include "cluster/members/http_url.h"
#include "cluster/members/member_list.h"
#include "cluster/message.h"
#include "cluster/members/obstacles.h"
#include "cluster/members/stamp.h"
#include "fuzz.h"

#define ARENA_CAP (16u << 20)

static void check_invite(const uint8_t *data, size_t size)
{
    struct dbr_invite invite;
    debros_detail detail;
    struct dbr_buf out = {0};
    char *text = dbr_malloc(size + 1);
    dbr_assert(text != NULL);
    memcpy(text, data, size);
    text[size] = '\0';
    if (dbr_invite_decode(&invite, text, &detail) == 0) {
        dbr_assert(dbr_invite_encode(&out, &invite) == 0);
        dbr_assert(dbr_invite_decode(&invite, (const char *)out.data, NULL) == 0);
    }
    dbr_buf_finish(&out);
    dbr_free(text);
}

static void check_frame(debros_bytes bytes)
{
    struct dbr_arena arena;
    struct dbr_cluster_frame frame;
    struct dbr_buf out = {0};
    dbr_arena_init(&arena, ARENA_CAP);
    if (dbr_cluster_frame_decode(&frame, &arena, bytes) == 0) {
        dbr_cluster_frame_encode(&out, &frame);
        dbr_assert(!out.failed);
        dbr_assert(
            dbr_cluster_frame_decode(&frame, &arena, dbr_bytes(out.data, out.len)) == 0);
    }
    dbr_buf_finish(&out);
    dbr_arena_finish(&arena);
}

static void check_members(debros_bytes bytes)
{
    struct dbr_arena arena;
    struct dbr_buf out = {0};
    debros_member *members = NULL;
    size_t n = 0;
    dbr_arena_init(&arena, ARENA_CAP);
    /* A URL is one line in the table of members. */
    dbr_assert(dbr_http_url_fault(bytes) != NULL ||
               (memchr(bytes.data, '\n', bytes.len) == NULL &&
                memchr(bytes.data, '\0', bytes.len) == NULL));
    if (dbr_member_list_decode(&members, &n, &arena, bytes) == 0) {
        dbr_member_list_encode(&out, members, n);
        dbr_assert(!out.failed);
        dbr_assert(dbr_member_list_decode(&members, &n, &arena,
                                          dbr_bytes(out.data, out.len)) == 0);
    }
    dbr_buf_finish(&out);
    dbr_arena_finish(&arena);
}

static void check_clock(debros_bytes bytes)
{
    struct dbr_buf out = {0};
    int64_t ms[2];
    if (dbr_clocks_decode(&ms[0], bytes)) {
        dbr_clocks_encode(&out, ms[0]);
        dbr_assert(dbr_clocks_decode(&ms[1], dbr_bytes(out.data, out.len)));
        dbr_assert(ms[0] == ms[1]);
    }
    dbr_buf_finish(&out);
}

static void check_stamp(debros_bytes bytes)
{
    const struct dbr_keypair key = {.secret_key = {1}};
    dbr_assert(dbr_stamp_decode(bytes, &key, dbr_bytes_str("cluster")) == 0);
}

static void check_obstacles(debros_bytes bytes)
{
    struct dbr_arena arena;
    struct dbr_buf out = {0};
    debros_obstacle *all = NULL;
    size_t n = 0;
    size_t again = 0;
    dbr_arena_init(&arena, 0);
    if (dbr_obstacles_decode(&all, &n, &arena, bytes) == 0) {
        dbr_obstacles_encode(&out, all, n);
        int err =
            dbr_obstacles_decode(&all, &again, &arena, dbr_bytes(out.data, out.len));
        dbr_assert(err == 0 && again == n);
    }
    dbr_buf_finish(&out);
    dbr_arena_finish(&arena);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    check_members(dbr_bytes(data, size));
    check_clock(dbr_bytes(data, size));
    check_stamp(dbr_bytes(data, size));
    check_obstacles(dbr_bytes(data, size));
    check_invite(data, size);
    check_frame(dbr_bytes(data, size));
    return 0;
}
