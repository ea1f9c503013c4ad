#include "consensus/messages/message.h"

#include "base/proto.h"
#include "rig.h"

static const struct dbr_message_limits limits = {.max_entries = 64, .max_descriptor = 64};

static int decode(struct dbr_message *m, debros_bytes bytes)
{
    static char address[DBR_SERVER_ADDRESS_MAX];
    return dbr_message_decode(m, address, 9, bytes, &limits);
}

/* Decodes what was encoded into `out`, and refuses every part of it. */
static struct dbr_message there_and_back(const struct dbr_message *m, struct dbr_buf *out)
{
    struct dbr_message back;
    dbr_buf_clear(out);
    assert_int_equal(dbr_message_encode(out, m, "n9"), 0);
    for (size_t len = 0; len < out->len; len++) {
        struct dbr_message part;
        int rv = decode(&part, dbr_bytes(out->data, len));
        if (m->type != DBR_MESSAGE_INSTALL || len + 5 < out->len) {
            assert_int_equal(rv, DEBROS_EPROTO);
        } else {
            dbr_message_finish(&part); /* a shorter image is an image */
        }
    }
    assert_int_equal(decode(&back, test_view(*out)), 0);
    assert_int_equal(back.type, m->type);
    assert_int_equal(back.server, 9);
    assert_int_equal(back.term, m->term);
    return back;
}

static void votes_come_back_as_they_were(void **state)
{
    (void)state;
    struct dbr_buf out = {0};
    struct dbr_message m = {
        .type = DBR_MESSAGE_VOTE, .term = 7, .vote = {5, 6, true, true}};
    struct dbr_message b = there_and_back(&m, &out);
    assert_string_equal(b.address, "n9");
    assert_int_equal(b.vote.last_index, 5);
    assert_int_equal(b.vote.last_term, 6);
    assert_true(b.vote.disrupt_leader && b.vote.pre_vote);
    m = (struct dbr_message){
        .type = DBR_MESSAGE_VOTE_RESULT, .term = 8, .vote_result = {true, false}};
    b = there_and_back(&m, &out);
    assert_true(b.vote_result.granted);
    assert_false(b.vote_result.pre_vote);
    assert_string_equal(b.address, "");
    dbr_buf_finish(&out);
}

static void results_and_timeouts_come_back_as_they_were(void **state)
{
    (void)state;
    struct dbr_buf out = {0};
    struct dbr_message m = {
        .type = DBR_MESSAGE_APPEND_RESULT, .term = 3, .append_result = {12, 11}};
    struct dbr_message b = there_and_back(&m, &out);
    assert_int_equal(b.append_result.rejected, 12);
    assert_int_equal(b.append_result.last_index, 11);
    m = (struct dbr_message){.type = DBR_MESSAGE_TIMEOUT, .term = 4, .timeout = {2, 1}};
    b = there_and_back(&m, &out);
    assert_int_equal(b.timeout.last_index, 2);
    assert_int_equal(b.timeout.last_term, 1);
    dbr_buf_finish(&out);
}

static const enum dbr_message_type reads[] = {DBR_MESSAGE_READ_PROBE,
                                              DBR_MESSAGE_READ_ACK};

static void probes_and_acks_come_back_as_they_were(void **state)
{
    (void)state;
    static const uint64_t numbers[] = {1, 300, DBR_MESSAGE_NUMBER_MAX - 1};
    struct dbr_buf out = {0};
    for (size_t i = 0; i < DBR_COUNT(reads); i++) {
        for (size_t k = 0; k < DBR_COUNT(numbers); k++) {
            const struct dbr_message m = {.type = reads[i],
                                          .term = numbers[k],
                                          .read = {numbers[DBR_COUNT(numbers) - 1 - k]}};
            struct dbr_message b = there_and_back(&m, &out);
            assert_int_equal(b.read.round, m.read.round);
            assert_string_equal(b.address, ""); /* it names none */
        }
    }
    dbr_buf_finish(&out);
}

/* The bytes of a peer that runs another version: field 9 asks, field 10 answers. */
static void a_probe_is_not_an_ack(void **state)
{
    (void)state;
    static const char probe[] = "\x07\x08\x05\x4a\x03\x08\xac\x02";
    static const char ack[] = "\x07\x08\x05\x52\x03\x08\xac\x02";
    struct dbr_message m;
    assert_int_equal(decode(&m, dbr_bytes(probe, sizeof(probe) - 1)), 0);
    assert_int_equal(m.type, DBR_MESSAGE_READ_PROBE);
    assert_int_equal(m.term, 5);
    assert_int_equal(m.read.round, 300);
    struct dbr_buf out = {0};
    assert_int_equal(dbr_message_encode(&out, &m, "n9"), 0);
    assert_int_equal(out.len, sizeof(probe) - 1);
    assert_memory_equal(out.data, probe, out.len);
    dbr_buf_finish(&out);
    assert_int_equal(decode(&m, dbr_bytes(ack, sizeof(ack) - 1)), 0);
    assert_int_equal(m.type, DBR_MESSAGE_READ_ACK);
    assert_int_equal(m.read.round, 300);
}

static void entries_come_back_as_they_were(void **state)
{
    (void)state;
    struct rig rig;
    struct dbr_buf out = {0};
    rig_init(&rig, 2, 1);
    const struct dbr_log_entry entries[3] = {
        {2, DBR_ENTRY_COMMAND, dbr_bytes("abc", 3)},
        {2, DBR_ENTRY_BARRIER, dbr_bytes(NULL, 0)},
        {3, DBR_ENTRY_CHANGE, test_view(rig.configuration)},
    };
    struct dbr_message m = {.type = DBR_MESSAGE_APPEND, .term = 5};
    m.append = (struct dbr_message_append){4, 2, 3, entries, 3, 0xfedcba98};
    struct dbr_message b = there_and_back(&m, &out);
    assert_int_equal(b.append.prev_index, 4);
    assert_int_equal(b.append.prev_term, 2);
    assert_int_equal(b.append.commit, 3);
    assert_int_equal(b.append.prev_sum, 0xfedcba98);
    assert_int_equal(b.append.n_entries, 3);
    for (int i = 0; i < 3; i++) {
        assert_int_equal(b.append.entries[i].term, entries[i].term);
        assert_int_equal(b.append.entries[i].type, entries[i].type);
        assert_true(dbr_bytes_equal(b.append.entries[i].data, entries[i].data));
    }
    dbr_message_finish(&b);
    m.append.n_entries = 0;
    b = there_and_back(&m, &out);
    assert_null(b.append.entries);
    dbr_buf_finish(&out);
    rig_finish(&rig);
}

/* An install of server 9, with three servers. */
static struct dbr_message make_install(const struct rig *rig)
{
    struct dbr_message m = {.type = DBR_MESSAGE_INSTALL, .term = 6};
    m.install = (struct dbr_message_install){.last_index = 20,
                                             .last_term = 5,
                                             .configuration_index = 10,
                                             .descriptor = dbr_bytes("image", 5)};
    assert_int_equal(
        dbr_configuration_decode(&m.install.configuration, test_view(rig->configuration)),
        0);
    return m;
}

static void an_install_carries_the_image(void **state)
{
    (void)state;
    struct rig rig;
    struct dbr_buf out = {0};
    rig_init(&rig, 3, 0);
    struct dbr_message m = make_install(&rig);
    struct dbr_message b = there_and_back(&m, &out);
    assert_int_equal(b.install.last_index, 20);
    assert_int_equal(b.install.last_term, 5);
    assert_int_equal(b.install.configuration_index, 10);
    assert_int_equal(b.install.configuration.n, 3);
    assert_true(dbr_bytes_equal(b.install.descriptor, dbr_bytes("image", 5)));
    dbr_message_finish(&b);
    dbr_message_finish(&m);
    dbr_buf_finish(&out);
    rig_finish(&rig);
}

static void refuse(const struct dbr_message *m, const char *address)
{
    struct dbr_buf out = {0};
    struct dbr_message back;
    assert_int_equal(dbr_message_encode(&out, m, address), 0);
    assert_int_equal(decode(&back, test_view(out)), DEBROS_EPROTO);
    dbr_buf_finish(&out);
}

static void terms_and_indexes_out_of_range_are_refused(void **state)
{
    (void)state;
    struct dbr_message m = {.type = DBR_MESSAGE_APPEND_RESULT};
    refuse(&m, "n");
    m.term = DBR_MESSAGE_NUMBER_MAX;
    refuse(&m, "n");
    m.term = 1;
    m.append_result.last_index = UINT64_MAX;
    refuse(&m, "n");
    m.append_result.last_index = 0;
    m.append_result.rejected = UINT64_MAX;
    refuse(&m, "n");
    m = (struct dbr_message){.type = DBR_MESSAGE_VOTE, .term = 2, .vote = {1, 0}};
    refuse(&m, "n"); /* an index without a term */
    m.vote.last_term = 3;
    refuse(&m, "n"); /* a log that is younger than its candidate */
    m.vote.last_term = 1;
    refuse(&m, "a b");
    m = (struct dbr_message){
        .type = DBR_MESSAGE_APPEND, .term = 1, .append = {.commit = UINT64_MAX}};
    refuse(&m, "n");
}

static void wrong_probes_and_acks_are_refused(void **state)
{
    (void)state;
    for (size_t i = 0; i < DBR_COUNT(reads); i++) {
        struct dbr_message m = {.type = reads[i], .read = {1}};
        refuse(&m, "n");
        m.term = DBR_MESSAGE_NUMBER_MAX;
        refuse(&m, "n");
        m.term = 1;
        m.read.round = DBR_MESSAGE_NUMBER_MAX;
        refuse(&m, "n");
        m.read.round = UINT64_MAX;
        refuse(&m, "n");
    }
    static const char *const garbage[] = {
        "044a020801",       /* a probe of no term */
        "0452020801",       /* an ack of no term */
        "0608014a02080100", /* bytes after a probe */
        "0608015202080100", /* bytes after an ack */
        "0608014a030801",   /* a body that is longer than its message */
        "0508014a0108",     /* a round that is cut off */
        "060801520208ff",   /* an ack's */
        "05080148ac02",     /* a number where the body should be */
        "0708014a030a0101", /* a round that is bytes */
    };
    for (size_t i = 0; i < DBR_COUNT(garbage); i++) {
        struct dbr_message m;
        struct test_bytes bytes = test_hex(garbage[i]);
        assert_int_equal(decode(&m, test_view(bytes)), DEBROS_EPROTO);
    }
}

static void wrong_entries_are_refused(void **state)
{
    (void)state;
    struct dbr_log_entry e[2] = {{.term = 2, .type = DBR_ENTRY_COMMAND},
                                 {.term = 2, .type = DBR_ENTRY_COMMAND}};
    struct dbr_message m = {.type = DBR_MESSAGE_APPEND, .term = 3};
    m.append = (struct dbr_message_append){1, 1, 0, e, 2};
    e[1].term = 1; /* falls */
    refuse(&m, "n");
    e[1].term = 4; /* of the future */
    refuse(&m, "n");
    e[1].term = 3;
    e[1].type = (enum dbr_entry_type)4;
    refuse(&m, "n");
    e[1].type = DBR_ENTRY_CHANGE; /* an empty configuration */
    refuse(&m, "n");
    char large[65] = {0};
    e[1].type = DBR_ENTRY_COMMAND;
    e[1].data = dbr_bytes(large, sizeof(large));
    refuse(&m, "n");
}

static void wrong_installs_are_refused(void **state)
{
    (void)state;
    struct rig rig;
    rig_init(&rig, 3, 0);
    char large[65] = {0};
    struct dbr_message m = make_install(&rig);
    m.install.descriptor = dbr_bytes(large, sizeof(large));
    refuse(&m, "n");
    m.install.descriptor = dbr_bytes(NULL, 0);
    m.install.configuration_index = 21;
    refuse(&m, "n");
    m.install.configuration_index = 0;
    refuse(&m, "n");
    m.install.configuration_index = 1;
    m.install.last_index = 0;
    refuse(&m, "n");
    m.install.last_index = 20;
    m.install.last_term = 7;
    refuse(&m, "n");
    dbr_message_finish(&m);
    rig_finish(&rig);
}

static void garbage_is_refused(void **state)
{
    (void)state;
    static const char *const garbage[] = {"",
                                          "00",
                                          "0102",
                                          "ff",
                                          "8080808080808080808001",
                                          "020801",       /* a term and no body */
                                          "0408012a0000", /* bytes after a vote */
                                          "0408013200ff"};
    for (size_t i = 0; i < DBR_COUNT(garbage); i++) {
        struct dbr_message m;
        struct test_bytes bytes = test_hex(garbage[i]);
        assert_int_equal(decode(&m, test_view(bytes)), DEBROS_EPROTO);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(votes_come_back_as_they_were),
        cmocka_unit_test(results_and_timeouts_come_back_as_they_were),
        cmocka_unit_test(probes_and_acks_come_back_as_they_were),
        cmocka_unit_test(a_probe_is_not_an_ack),
        cmocka_unit_test(entries_come_back_as_they_were),
        cmocka_unit_test(an_install_carries_the_image),
        cmocka_unit_test(terms_and_indexes_out_of_range_are_refused),
        cmocka_unit_test(wrong_probes_and_acks_are_refused),
        cmocka_unit_test(wrong_entries_are_refused),
        cmocka_unit_test(wrong_installs_are_refused),
        cmocka_unit_test(garbage_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
