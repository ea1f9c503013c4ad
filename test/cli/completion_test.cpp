#include "completion.hpp"

#include "cmocka.hpp"

using cli::Described;

static Described program()
{
    Described put{"put", "write", "", {}, {}, {}};
    put.operands = {{"KEY", "", ""}, {"FILE", "", "", true, true}};
    put.flags = {{"-o,--output", "FORMAT", "how"},
                 {"--node", "DIR|MULTIADDR", "where"},
                 {"--raw", "", "only that"}};
    Described kv{"kv", "keys", "", {{"-h,--help", "", ""}}, {}, {put}};
    return {"debros", "it", "", {}, {}, {kv, {"kick", "", "", {}, {}, {}}}};
}

static std::string after(const std::vector<std::string> &words)
{
    std::string text;
    for (const auto &one : complete(program(), words)) {
        text += (text.empty() ? "" : " ") + one.word;
    }
    return text;
}

static void commands_and_flags_are_completed(void **)
{
    assert_string_equal(after({}).c_str(), "kv kick");
    assert_string_equal(after({"k"}).c_str(), "kv kick");
    assert_string_equal(after({"ki"}).c_str(), "kick");
    assert_string_equal(after({"kv", ""}).c_str(), "put");
    assert_string_equal(after({"kv", "--"}).c_str(), "--help");
    assert_string_equal(after({"kv", "put", "--"}).c_str(), "--output --node --raw");
    assert_string_equal(after({"kv", "put", "--r"}).c_str(), "--raw");
    assert_string_equal(after({"kv", "put", "--", "--r"}).c_str(), "");
    assert_string_equal(after({"nothing", ""}).c_str(), "kv kick");
}

static void values_are_those_of_their_type(void **)
{
    assert_string_equal(after({"kv", "put", "-o", "j"}).c_str(), "json jsonl");
    assert_string_equal(after({"kv", "put", "--output", "=", "ma"}).c_str(), "markdown");
    assert_string_equal(after({"kv", "put", "--output", "="}).c_str(),
                        "table json jsonl csv line box markdown safe-csv");
    assert_string_equal(after({"kv", "put", "--node", "x"}).c_str(), ":folders");
    assert_string_equal(after({"kv", "put", "--raw", ""}).c_str(), "");
    assert_string_equal(after({"kv", "put", "key", ""}).c_str(), ":files");
    assert_string_equal(after({"kv", "put", "--node", "x", "key", "a", "b"}).c_str(),
                        ":files");
}

int main()
{
    const CMUnitTest tests[] = {
        cmocka_unit_test(commands_and_flags_are_completed),
        cmocka_unit_test(values_are_those_of_their_type),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
