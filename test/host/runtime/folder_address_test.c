#include "runtime/folder_address.h"

#include <stdio.h>

#include "crypto/keypair.h"
#include "api/harness.h"

#define N_MEMBERS (DBR_FOLDER_MAX_MEMBERS + 4)

static void the_oldest_other_members_are_listed(void **state)
{
    static struct dbr_multiaddr addrs[DBR_MEMBER_ADDRS];
    static struct dbr_multiaddr listed[2 * DBR_FOLDER_MAX_ADDRS];
    struct dbr_member items[N_MEMBERS];
    struct dbr_buf text = {0};
    struct dbr_peer_id peer;
    (void)state;
    for (size_t i = 0; i < DBR_COUNT(addrs); i++) {
        assert_int_equal(dbr_multiaddr_parse(&addrs[i], "/ip4/127.0.0.1/tcp/1", NULL), 0);
    }
    for (size_t i = 0; i < N_MEMBERS; i++) {
        uint8_t key[DBR_PUBLIC_KEY_SIZE] = {(uint8_t)i};
        items[i] = (struct dbr_member){.addrs = addrs, .n_addrs = DBR_COUNT(addrs)};
        dbr_peer_id_from_key(&items[i].peer, key);
    }
    items[0].n_addrs = 0;
    dbr_buf_printf(&text, "\n/ip4/127.0.0.1/tcp/1\n%0999d\n",
                   1); /* no use for a client */
    dbr_folder_address_encode(&text, &(struct dbr_members){items, N_MEMBERS},
                              &items[1].peer);
    assert_int_equal(dbr_folder_address_decode(listed, DBR_COUNT(listed),
                                               dbr_bytes(text.data, text.len)),
                     DBR_FOLDER_MAX_ADDRS);
    for (size_t i = 0; i < DBR_FOLDER_MAX_ADDRS; i++) {
        assert_true(dbr_multiaddr_peer(&listed[i], &peer));
        assert_true(
            dbr_peer_id_equal(&peer, &items[2 + i / DBR_FOLDER_MEMBER_ADDRS].peer));
    }
    dbr_buf_finish(&text);
}

static void an_editor_may_have_written_the_file(void **state)
{
    struct dbr_multiaddr addrs[2];
    struct dbr_peer_id peer;
    char id[DBR_PEER_ID_TEXT_SIZE];
    char text[DBR_MULTIADDR_TEXT_SIZE];
    (void)state;
    dbr_peer_id_from_key(&peer, (const uint8_t[DBR_PUBLIC_KEY_SIZE]){1});
    (void)snprintf(text, sizeof(text),
                   "\xef\xbb\xbf /ip4/127.0.0.1/tcp/1/p2p/%s \r\n\r\n",
                   dbr_peer_id_text(&peer, id));
    assert_int_equal(dbr_folder_address_decode(addrs, 2, dbr_bytes_str(text)), 1);
}

static void put(const struct harness_folder *folder, const char *name, const char *line)
{
    FILE *file = fopen(harness_path(folder, name), "w");
    assert_non_null(file);
    assert_true(fprintf(file, "%s\n", line) > 0);
    assert_int_equal(fclose(file), 0);
}

/* Returns the status of its start, or of a query. */
static int use_folder(const struct harness_folder *folder,
                      const struct harness_pair *pair)
{
    const char *addr;
    debros_config config = harness_client(pair->node, &addr);
    addr = folder->path;
    config.identity_path = harness_path(&pair->folder, "operator.key");
    debros_node *client = harness_create(&config);
    int err = harness_start(client);
    err = err == 0 ? harness_exec(client, "SELECT 1") : err;
    debros_node_destroy(client);
    return err;
}

static void a_client_does_not_create_the_admin_key_of_a_folder(void **state)
{
    struct harness_pair pair;
    const char *addr = NULL;
    (void)state;
    harness_pair_make(&pair);
    (void)harness_client(pair.node, &addr);
    put(&pair.folder, DBR_FOLDER_OWN_FILE, addr);
    assert_int_equal(use_folder(&pair.folder, &pair), 0);
    assert_int_equal(remove(harness_path(&pair.folder, "operator.key")), 0);
    assert_int_equal(use_folder(&pair.folder, &pair), DEBROS_ENOTFOUND);
    assert_int_not_equal(remove(harness_path(&pair.folder, "operator.key")), 0);
    harness_pair_end(&pair);
}

static void a_client_takes_a_folder_for_an_address(void **state)
{
    struct harness_pair pair;
    struct harness_folder folder;
    const char *addr;
    char other[DBR_MULTIADDR_TEXT_SIZE];
    char id[DBR_PEER_ID_TEXT_SIZE];
    struct dbr_peer_id stranger;
    (void)state;
    dbr_peer_id_from_key(&stranger, (const uint8_t[DBR_PUBLIC_KEY_SIZE]){1});
    harness_pair_make(&pair);
    harness_folder_make(&folder);
    (void)harness_client(pair.node, &addr);
    assert_int_equal(use_folder(&folder, &pair), DEBROS_ENOTFOUND);
    put(&folder, DBR_FOLDER_OWN_FILE, addr);
    assert_int_equal(use_folder(&folder, &pair), 0);

    /* The node of the folder is down, and another one has its port. */
    (void)snprintf(other, sizeof(other), "%.*s/%s", (int)(strrchr(addr, '/') - addr),
                   addr, dbr_peer_id_text(&stranger, id));
    put(&folder, DBR_FOLDER_OWN_FILE, other);
    assert_int_equal(use_folder(&folder, &pair), DEBROS_EAUTH);
    put(&folder, DBR_FOLDER_MEMBERS_FILE, addr);
    assert_int_equal(use_folder(&folder, &pair), 0);
    harness_folder_remove(&folder);
    harness_pair_end(&pair);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_oldest_other_members_are_listed),
        cmocka_unit_test(an_editor_may_have_written_the_file),
        cmocka_unit_test(a_client_does_not_create_the_admin_key_of_a_folder),
        cmocka_unit_test(a_client_takes_a_folder_for_an_address),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
