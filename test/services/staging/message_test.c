#include "staging/message.h"

#include "test.h"

static int decode(const struct dbr_staging_message *m, struct dbr_staging_message *out)
{
    struct dbr_buf bytes = {0};
    assert_int_equal(dbr_staging_encode(&bytes, m), 0);
    int err = dbr_staging_decode(out, dbr_bytes(bytes.data, bytes.len));
    dbr_buf_finish(&bytes);
    return err;
}

static void an_offer_has_all_of_the_change(void **state)
{
    (void)state;
    static const struct dbr_staging_message offer = {.type = DBR_STAGING_OFFER,
                                                     .index = 9,
                                                     .staged = {.id = {2, 3},
                                                                .ns = "shop",
                                                                .base = 4,
                                                                .n_before = 5,
                                                                .n_pages = 6,
                                                                .n_staged = 7,
                                                                .is_image = true,
                                                                .sum = UINT64_MAX}};
    struct dbr_staging_message m;
    assert_int_equal(decode(&offer, &m), 0);
    assert_true(dbr_stage_id_equal(m.staged.id, offer.staged.id));
    assert_string_equal(m.staged.ns, "shop");
    assert_true(m.index == 9 && m.staged.base == 4 && m.staged.n_before == 5 &&
                m.staged.n_pages == 6 && m.staged.n_staged == 7 && m.staged.is_image &&
                m.staged.sum == UINT64_MAX);
}

static void wrong_messages_are_refused(void **state)
{
    (void)state;
    static const uint8_t page[DBR_STAGED_ITEM] = {0};
    static const struct dbr_staging_message wrong[] = {
        {.type = DBR_STAGING_TYPES, .staged.id = {1, 1}},
        {.type = DBR_STAGING_HAVE, .staged.id = {0, 1}},
        {.type = DBR_STAGING_HAVE, .staged.id = {1, 1}, .data = {page, 1}},
        {.type = DBR_STAGING_OFFER, .staged = {.id = {1, 1}, .n_pages = 1}},
        {.type = DBR_STAGING_PAGES, .staged.id = {1, 1}, .from = 1, .data = {page, 100}},
        {.type = DBR_STAGING_PAGES, .staged.id = {1, 1}, .from = 2, .next = 2},
        {.type = DBR_STAGING_FETCH, .staged.id = {1, 1}, .from = 1, .limit = 1},
        {.type = DBR_STAGING_FETCH,
         .staged.id = {1, 1},
         .from = 1,
         .chunk = 1,
         .limit = DBR_STAGING_WINDOW + 1}};
    struct dbr_staging_message m;
    for (size_t i = 0; i < DBR_COUNT(wrong); i++) {
        assert_int_equal(decode(&wrong[i], &m), DEBROS_EPROTO);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(an_offer_has_all_of_the_change),
                                       cmocka_unit_test(wrong_messages_are_refused)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
