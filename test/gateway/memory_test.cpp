// The budget of memory counts what the decoders really take.
#include "gateway/hrana/plan.hpp"
#include "gateway/http/limits.hpp"
#include "gateway/rqlite/request.hpp"

#include "cmocka.hpp"

#include <malloc.h>

namespace
{

using namespace gateway;

constexpr std::size_t mib = 1U << 20U;

std::string list_of(const std::string &item)
{
    std::string list = item;
    for (int i = 0; i < 5000; i++) {
        list.append(",").append(item);
    }
    return list;
}

std::size_t allocated()
{
    struct mallinfo2 info = mallinfo2();
    return info.uordblks + info.hblkhd;
}

// Half of the room in a vector can be untouched, so that takes no memory.
template <typename Decode> void check_count(const Decode &decode)
{
    const std::string key = "a";
    BytePool pool(64 * mib);
    {
        std::size_t before = allocated();
        auto kept = decode(Claim(pool, key));
        assert_in_range(allocated() - before, 0, pool.used() / 4 * 5);
    }
    assert_int_equal(pool.used(), 0);
    BytePool small(mib / 16);
    unsigned status = 0;
    try {
        decode(Claim(small, key));
    } catch (const Refusal &refusal) {
        status = refusal.status();
    }
    assert_int_equal(status, 503);
}

void trees_count(void **)
{
    for (const char *item : {"1", "{}", "[]", R"("")", R"({"a":"b","c":[{"d":1.5}]})"}) {
        std::string text = "[" + list_of(item) + "]";
        check_count([&](Claim memory) { return parse_json(text, 0, std::move(memory)); });
    }
}

void statements_of_rqlite_count(void **)
{
    for (const char *item : {R"("a;b","c")", R"(["SELECT ?,?,?","",[],1])", R"("?")"}) {
        Json body = parse_json("[" + list_of(item) + "]");
        check_count([&](Claim memory) {
            return rqlite::read_array(body.get(), false, std::move(memory));
        });
    }
}

// A twentieth of the largest request, in a twentieth of the memory.
void a_full_body_of_short_texts_fits(void **)
{
    const std::string key = "a";
    const std::string rest =
        R"x( VALUES(?,?,?,?,?,?,?,?)","a","b","c","d","e","f","g","h"])x";
    std::string two = R"(["INSERT INTO t)" + rest + R"(,["INSERT INTO u)" + rest;
    BytePool pool(max_all_decoded_bytes / 20);
    rqlite::Request request = rqlite::read_array(
        parse_json("[" + list_of(two) + "]").get(), false, Claim(pool, key));
    for (const sql::Statement &statement : request.statements) {
        assert_int_equal(statement.values.at(7).as.bytes.len, 1);
        assert_memory_equal(statement.values.at(7).as.bytes.data, "h", 1);
    }
}

void statements_of_hrana_count(void **)
{
    hrana::StoredSql stored;
    stored.store(1, "SELECT :a, ?60");
    for (const std::string statement :
         {R"({"sql":"SELECT ?","args":[{"type":"text","value":""}]})",
          R"({"sql_id":1,"named_args":[{"name":"a","value":{"type":"null"}}]})"}) {
        std::string steps = list_of(R"({"stmt":)" + statement + "}");
        Json body = parse_json(R"({"batch":{"steps":[)" + steps + "]}}");
        check_count([&](Claim memory) {
            return hrana::decode_cursor(body.get(), stored, std::move(memory));
        });
    }
}

void parts_share_the_whole(void **)
{
    BytePool whole(16 * mib);
    BytePool bodies(8 * mib, &whole);
    BytePool answers(16 * mib, &whole);
    BytePool::Share body(bodies);
    BytePool::Share answer(answers);
    BytePool::Share other(answers);
    assert_false(body.resize("a", 8 * mib));
    assert_true(body.resize("a", 7 * mib));
    assert_false(answer.resize("a", 8 * mib));
    assert_true(answer.resize("a", 7 * mib));
    assert_false(other.resize("b", 3 * mib));
    assert_true(other.resize("b", 2 * mib));
    body.release();
    assert_int_equal(whole.used(), 9 * mib);
}

} // namespace

int main()
{
    const CMUnitTest tests[] = {
        cmocka_unit_test(trees_count),
        cmocka_unit_test(statements_of_rqlite_count),
        cmocka_unit_test(a_full_body_of_short_texts_fits),
        cmocka_unit_test(statements_of_hrana_count),
        cmocka_unit_test(parts_share_the_whole),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
