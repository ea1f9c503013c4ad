/* network.db on a simulated disk. */
#ifndef DBR_TEST_PEER_CACHE_PEER_CACHE_FIXTURE_H
#define DBR_TEST_PEER_CACHE_PEER_CACHE_FIXTURE_H

#include <stdio.h>

#include "lib/sim_disk.h"
#include "lib/test.h"
#include "peer_cache/peer_cache.h"

struct peer_cache_fixture {
    struct sim_disk *disk;
    struct dbr_peer_cache_db network;
    struct dbr_peer_cache_job *job; /* the one to be written next */
    struct dbr_logger logger;
    int warnings;
    char warning[256]; /* the last one */
};

static inline void network_warned(void *data, const debros_log_record *record,
                                  const char *site)
{
    struct peer_cache_fixture *f = data;
    (void)site;
    f->warnings += record->level == DEBROS_LOG_WARN;
    snprintf(f->warning, sizeof(f->warning), "%s", record->message);
}

static inline void network_open(struct peer_cache_fixture *f)
{
    f->warnings = 0;
    f->warning[0] = '\0';
    f->logger = (struct dbr_logger){DEBROS_LOG_INFO, network_warned, f};
    dbr_peer_cache_db_open(&f->network, sim_disk_fs(f->disk), &f->logger);
}

static inline void network_close(struct peer_cache_fixture *f)
{
    dbr_peer_cache_db_close(&f->network);
    dbr_peer_cache_job_destroy(f->job);
    f->job = NULL;
}

static inline void network_reopen(struct peer_cache_fixture *f)
{
    network_close(f);
    network_open(f);
}

static inline void network_up(struct peer_cache_fixture *f)
{
    *f = (struct peer_cache_fixture){.disk = sim_disk_create(1)};
    network_open(f);
}

static inline void network_down(struct peer_cache_fixture *f)
{
    network_close(f);
    sim_disk_destroy(f->disk);
}

/* ---- Jobs -------------------------------------------------------------------------- */

static inline void network_add(struct peer_cache_fixture *f,
                               enum dbr_peer_cache_table table,
                               enum dbr_dht_row_type type, const char *key,
                               const char *value, uint8_t peer)
{
    struct dbr_dht_row row = {.type = type,
                              .key = dbr_bytes_str(key),
                              .value = dbr_bytes_str(value),
                              .received_ms = 1000u + (uint64_t)key[0],
                              .own = key[0] == 'o'};
    if (table == DBR_PEER_CACHE_PROVIDERS) {
        row.peer.len = 2;
        row.peer.bytes[0] = 7;
        row.peer.bytes[1] = peer;
    }
    f->job = f->job != NULL ? f->job : dbr_peer_cache_job_create();
    assert_non_null(f->job);
    assert_int_equal(dbr_peer_cache_batch_add(&f->job->changes, table, &row), 0);
}

static inline void network_put(struct peer_cache_fixture *f, const char *key,
                               const char *value)
{
    network_add(f, DBR_PEER_CACHE_VALUES, DBR_DHT_ROW_PUT, key, value, 0);
}

static inline void network_provide(struct peer_cache_fixture *f, const char *key,
                                   uint8_t peer)
{
    network_add(f, DBR_PEER_CACHE_PROVIDERS, DBR_DHT_ROW_PUT, key, "", peer);
}

static inline void network_peer_store(struct peer_cache_fixture *f,
                                      const char *peer_store)
{
    f->job = f->job != NULL ? f->job : dbr_peer_cache_job_create();
    dbr_buf_str(&f->job->changes.peer_store, peer_store);
}

/* Writes the job; when it succeeds, it is done with. */
static inline int network_write(struct peer_cache_fixture *f)
{
    dbr_peer_cache_db_write(&f->network, f->job);
    int err = f->job->status;
    assert_true((err != 0) == (f->job->detail.text[0] != '\0'));
    if (err == 0) {
        dbr_peer_cache_job_destroy(f->job);
        f->job = NULL;
    }
    return err;
}

/* A value, a provider, a peer store. */
static inline void network_fill(struct peer_cache_fixture *f)
{
    network_put(f, "own key", "value");
    network_put(f, "key", "another value");
    network_provide(f, "thing", 1);
    network_provide(f, "thing", 2);
    network_peer_store(f, "a peer store");
}

/* ---- What was found ---------------------------------------------------------------- */

/* "key=value;" for values, "key:peer;" for providers, "[peer store]". */
static inline const char *network_text(const struct dbr_peer_cache_batch *batch)
{
    static char text[4096];
    size_t len = 0;
    text[0] = '\0';
    for (const struct dbr_peer_cache_row *item = batch->first; item != NULL;
         item = item->next) {
        const struct dbr_dht_row *row = &item->row;
        assert_int_equal(row->type, DBR_DHT_ROW_PUT);
        assert_int_equal(row->received_ms, 1000u + row->key.data[0]);
        assert_true(row->own == (row->key.data[0] == 'o'));
        len += (size_t)snprintf(text + len, sizeof(text) - len, "%.*s",
                                (int)row->key.len, (const char *)row->key.data);
        if (item->table == DBR_PEER_CACHE_VALUES) {
            assert_int_equal(row->peer.len, 0);
            len += (size_t)snprintf(text + len, sizeof(text) - len, "=%.*s;",
                                    (int)row->value.len, (const char *)row->value.data);
        } else {
            assert_int_equal(row->peer.len, 2);
            assert_int_equal(row->value.len, 0);
            len += (size_t)snprintf(text + len, sizeof(text) - len, ":%d;",
                                    row->peer.bytes[1]);
        }
    }
    if (batch->peer_store.len > 0) {
        snprintf(text + len, sizeof(text) - len, "[%.*s]", (int)batch->peer_store.len,
                 (const char *)batch->peer_store.data);
    }
    return text;
}

#define NETWORK_FILLED "own key=value;key=another value;thing:1;thing:2;[a peer store]"

#endif
