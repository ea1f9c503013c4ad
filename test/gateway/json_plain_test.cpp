// The quick reader of JSON gives Jansson's tree, or none.
#include "gateway/http/json_plain.hpp"
#include "gateway/http/json_reader.hpp"

#include "cmocka.hpp"

#include <string>

namespace
{

const char *const usual_bodies[] = {
    R"([["SELECT \"a\" FROM a_long_name\n", 10, -0]])",
    R"( {"b":true, "a":[null,false,{}],"b":[]} )",
    R"([0.1,-2E+3,1e308,9223372036854775807])",
    R"(["é€","\\\/\b\f\r\t","\u0000",""])",
};

// Unlike json_equal(), it shows the order of members and the sign of a zero.
std::string dump_and_release(json_t *tree)
{
    gateway::Json owned(tree);
    char text[512];
    return {text, json_dumpb(tree, text, sizeof text, 0)};
}

// Returns whether the quick reader has taken the text.
bool compare_with_jansson(const std::string &text)
{
    bool is_taken = true;
    for (std::size_t flags : {JSON_ALLOW_NUL, JSON_ALLOW_NUL | JSON_DECODE_INT_AS_REAL}) {
        json_t *ours = gateway::load_plain_json(text, flags);
        if (ours == nullptr) {
            is_taken = false;
        } else if (dump_and_release(ours) !=
                   dump_and_release(
                       json_loadb(text.data(), text.size(), flags, nullptr))) {
            fail_msg("Jansson differs for %s", text.c_str());
        }
    }
    return is_taken;
}

void each_changed_byte_gives_the_tree_of_jansson(void **)
{
    for (const std::string body : usual_bodies) {
        assert_true(compare_with_jansson(body));
        for (std::size_t at = 0; at <= body.size(); at++) {
            compare_with_jansson(body.substr(0, at));
            compare_with_jansson(std::string(body).erase(at, 1));
            for (int byte = 0; byte < 256; byte++) {
                auto c = static_cast<char>(byte);
                compare_with_jansson(std::string(body).replace(at, 1, 1, c));
                compare_with_jansson(std::string(body).insert(at, 1, c));
            }
        }
    }
}

void jansson_reads_the_unusual_bodies(void **)
{
    for (const std::string &body :
         {std::string(100, '[') + std::string(100, ']'), std::string(R"({"é\n":1})")}) {
        assert_false(compare_with_jansson(body));
        assert_true(gateway::parse_json(body) != nullptr);
    }
}

} // namespace

int main()
{
    const CMUnitTest tests[] = {
        cmocka_unit_test(each_changed_byte_gives_the_tree_of_jansson),
        cmocka_unit_test(jansson_reads_the_unusual_bodies),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
