/* Steps that the tests with a link share. */
#ifndef TEST_QUIC_STEPS_H
#define TEST_QUIC_STEPS_H

#include "link.h"
#include "test.h"

#define ECHO "/echo/1.0.0"

#define assert_events(l, i, type, n)                                                     \
    assert_int_equal((l)->side[i].n_events[DBR_SESSION_##type], n)
#define assert_data(l, i, text)                                                          \
    do {                                                                                 \
        assert_int_equal((l)->side[i].data.len, strlen(text));                           \
        assert_memory_equal((l)->side[i].data.data, text, strlen(text));                 \
    } while (0)
#define assert_ended(l, i, code, words)                                                  \
    do {                                                                                 \
        const char *reason_ = dbr_session_reason((l)->side[i].session);                  \
        assert_string_equal(strstr(reason_, words) == NULL ? reason_ : (words), words);  \
        assert_int_equal((l)->side[i].err, code);                                        \
    } while (0)

static inline struct link *connected(enum link_kind kind)
{
    struct link *l = link_create(kind, 1);
    assert_true(link_connect(l));
    return l;
}

static inline uint32_t open_stream(struct link *l, int side)
{
    uint32_t stream = 0;
    assert_int_equal(dbr_session_open(l->side[side].session, &stream, dbr_bytes_str(ECHO),
                                      link_now(l)),
                     0);
    return stream;
}

/* A stream of side 0 that side 1 has accepted, with the id of each side. */
static inline void open_both(struct link *l, uint32_t stream[2])
{
    size_t before = l->side[0].n_events[DBR_SESSION_OPENED];
    stream[0] = open_stream(l, 0);
    link_run(l, 50 + l->delay_us / 250);
    assert_events(l, 0, OPENED, before + 1);
    stream[1] = l->side[1].stream_of[DBR_SESSION_INCOMING];
}

static inline int send_text(struct link *l, int side, uint32_t stream, const char *text)
{
    return dbr_session_send(l->side[side].session, stream, dbr_bytes_str(text));
}

/* Up to 32 MiB. */
static inline int send_zeros(struct link *l, int side, uint32_t stream, size_t len)
{
    static uint8_t zeros[32u << 20];
    return dbr_session_send(l->side[side].session, stream, dbr_bytes(zeros, len));
}

#endif
