#include "test.h"

#include "base/buf.h"
#include "crypto/digest.h"

/* The digest of the digests of 0 to 300 bytes, so with each kind of padding. The values
 * are those of Python's hashlib. */
static void each_length_gives_the_digest_of_openssl(void **state)
{
    static const struct {
        enum dbr_digest kind;
        const char *of_all;
    } examples[] = {
        {DBR_DIGEST_MD5, "e4702992a25b0586df095abeb5e4dc89"},
        {DBR_DIGEST_SHA1, "2d095daa1437f7f4f361cd003710e0b4d4d9af37"},
        {DBR_DIGEST_SHA224, "c83fc957349b3b16fccc1082fc7d1cbfab8d96a3155449103e9319dd"},
        {DBR_DIGEST_SHA256,
         "3b05b530351f50663ba5ac734c246d169eafec6b57c70dc6dc94cad39d04aad8"},
        {DBR_DIGEST_SHA384,
         "00ff192ce1d334e39d1ce94d135f2673fdd482a9f3b5bb8a86f1b38f7b7d1ccc"
         "0c1df396672e98a3d26b1bf65bfa0acf"},
        {DBR_DIGEST_SHA512,
         "8a732a2ef96b72c61264041d982c51f52f584ba520746f8dfcbe356c60311e9d"
         "68a05c40ac64998fb6bfca078a50d008373e7d30159f0e4626b1102c1cf370b3"},
    };
    uint8_t data[300];
    uint8_t digest[DBR_DIGEST_MAX_SIZE];
    (void)state;
    for (size_t i = 0; i < sizeof(data); i++) {
        data[i] = (uint8_t)(i * 7);
    }
    for (size_t i = 0; i < DBR_COUNT(examples); i++) {
        enum dbr_digest kind = examples[i].kind;
        struct dbr_buf all = {0};
        for (size_t len = 0; len <= sizeof(data); len++) {
            dbr_buf_add(&all, digest, dbr_digest(digest, kind, dbr_bytes(data, len)));
        }
        size_t size = dbr_digest(digest, kind, dbr_bytes(all.data, all.len));
        assert_hex(digest, size, examples[i].of_all);
        dbr_buf_finish(&all);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_length_gives_the_digest_of_openssl),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
