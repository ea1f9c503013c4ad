#include "encoding.hpp"

#include "cmocka.hpp"
#include "errors.hpp"

#include <cstring>

using cli::to_utf8;
using std::string_literals::operator""s;

// `step` bytes at a time.
static std::string decode(const std::string &bytes, const char *encoding, size_t step)
{
    cli::Decoder decoder(encoding);
    std::string text;
    for (size_t at = 0; at < bytes.size(); at += step) {
        decoder.add(bytes.substr(at, step), text);
    }
    decoder.finish(text);
    return text;
}

static void decodes(const std::string &bytes, const char *encoding,
                    const std::string &text)
{
    for (size_t step : {1, 2, 3, 1000}) {
        assert_string_equal(decode(bytes, encoding, step).c_str(), text.c_str());
    }
}

static void a_mark_is_no_text(void **)
{
    decodes("\xef\xbb\xbfSELECT 1", "", "SELECT 1");
    decodes("\xef\xbb\xbfü", "windows-1252", "ü"); // it says more than a flag
    decodes("Grüße", "", "Grüße");
    decodes("", "", "");
}

static void utf_16_is_read_in_both_orders(void **)
{
    decodes("\xff\xfe"s + "a\0\xfc\0\x3d\xd8\x00\xde"s, "", "aü😀");
    decodes("\xfe\xff"s + "\0a\x20\xac"s, "", "a€");
    decodes("\xff\xfe\0\0a\0\0\0"s, "", "a");
    decodes("S\0E\0"s, "", "SE");
    decodes("\0S\0E"s, "", "SE");
    // Half of a pair, and half of a unit.
    decodes("\xff\xfe"s + "\x3d\xd8x"s, "", "\xff\xff");
    assert_string_equal(to_utf8("\xff\xfe"s + "\x3d\xd8x\0"s, "f").c_str(), "\ufffdx");
}

static void line_ends_of_old_macs(void **)
{
    assert_string_equal(to_utf8("a\rb\r", "f").c_str(), "a\nb\n");
    assert_string_equal(to_utf8("a\r\nb\rc", "f").c_str(), "a\r\nb\rc");
    assert_string_equal(decode("a,b\r\nc\r\n", "", 4).c_str(), "a,b\r\nc\r\n");
}

static void code_pages_have_names(void **)
{
    decodes("Jos\xe9 \x80", "windows-1252", "José €");
    decodes("\x95\x5c", "shift_jis", "表");
    // The same with each C library.
    decodes("\x95,\xef\x40", "shift_jis", "\xff,\xff@");
    decodes("\x81\x5fn\x81", "shift_jis", "＼n\xff");
    decodes("\xa1\xc0n\\", "euc-jp", "＼n\\");
    decodes("\\\x1b$B!@\x1b(Bn", "iso-2022-jp", "\\＼n");
    decodes("a\0b\0"s, "utf-16", "ab");
    if (cli::Converter::knows("GB18030")) {
        decodes("\x94\x39\xfc\x36", "gb18030", "😀");
    }
    for (const char *name : {"nonsense", "ascii//IGNORE"}) {
        try {
            cli::Decoder decoder(name);
            fail();
        } catch (const cli::UsageError &failure) {
            assert_non_null(
                std::strstr(failure.what(), name[0] == 'n' ? "NONSENSE" : "//"));
        }
    }
}

static void utf_8_is_checked(void **)
{
    assert_int_equal(cli::valid_utf8("aü€😀"), 10);
    for (const char *bytes :
         {"a\xc0\x80", "a\xed\xa0\x80", "a\xf4\x90\x80\x80", "a\xe9", "a\xff"}) {
        assert_int_equal(cli::valid_utf8(bytes), 1);
    }
    assert_int_equal(cli::valid_utf8(std::string(10000, 'a') + "\xe9"), 10000);
}

static std::string complaint(const std::string &text)
{
    try {
        cli::check_text(text, "UTF-8", "line 2: ");
        return "";
    } catch (const cli::Failure &failure) {
        return failure.what();
    }
}

static void what_is_no_text_is_shown_as_it_may_be(void **)
{
    std::string text = complaint("'tea', 'Jos\xe9', 'ü'");
    assert_int_equal(text.find("line 2: 'Jos?' is not text in UTF-8"), 0);
    assert_true(text.find("WINDOWS-1252 reads 'José'") != text.npos);
    assert_true(text.find("WINDOWS-1251 reads 'Josй'") != text.npos);
    assert_true(complaint("a\0b"s).find("zero byte after 'a'") != text.npos);
    assert_string_equal(complaint("José").c_str(), "");
}

static void values_in_messages_are_short(void **)
{
    assert_string_equal(cli::excerpt("a\nb\xe9"
                                     "c")
                            .c_str(),
                        "a b?c");
    assert_string_equal(cli::excerpt(std::string(50, 'x')).c_str(),
                        (std::string(40, 'x') + "...").c_str());
}

static void a_binary_file_is_named(void **)
{
    try {
        to_utf8("SE\0"s, "old.sql");
        fail();
    } catch (const cli::Failure &failure) {
        assert_int_equal(failure.code(), cli::exit_usage);
        assert_int_equal(std::string(failure.what()).find("old.sql contains zero bytes"),
                         0);
    }
}

int main()
{
    const CMUnitTest tests[] = {
        cmocka_unit_test(a_mark_is_no_text),
        cmocka_unit_test(utf_16_is_read_in_both_orders),
        cmocka_unit_test(line_ends_of_old_macs),
        cmocka_unit_test(code_pages_have_names),
        cmocka_unit_test(utf_8_is_checked),
        cmocka_unit_test(what_is_no_text_is_shown_as_it_may_be),
        cmocka_unit_test(values_in_messages_are_short),
        cmocka_unit_test(a_binary_file_is_named),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
