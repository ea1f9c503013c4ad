// The budget of memory counts what the decoders really take.
#include "gateway/hrana/plan.hpp"
#include "gateway/http/limits.hpp"
#include "gateway/http/worker.hpp"
#include "gateway/rqlite/request.hpp"
#include "session/counters.hpp"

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

SharedAccount account_in(Memory &memory, const char *ns = "a", const char *key = "1")
{
    return std::make_shared<Account>(Account{memory, ns, key, {}});
}

Claim claim_in(Memory &memory)
{
    return {account_in(memory), &Amounts::decoded};
}

// Half of the room in a vector can be untouched, so that takes no memory.
template <typename Decode> void check_count(const Decode &decode)
{
    Memory pool({128 * mib, 0, 128 * mib});
    {
        std::size_t before = allocated();
        auto kept = decode(claim_in(pool));
        assert_in_range(allocated() - before, 0, pool.used() / 4 * 5);
    }
    assert_int_equal(pool.used(), 0);
    Memory small({mib / 8, 0, mib / 8});
    unsigned status = 0;
    try {
        decode(claim_in(small));
    } catch (const Refusal &refusal) {
        status = refusal.status();
    }
    assert_int_equal(status, 413);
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
    const std::string rest =
        R"x( VALUES(?,?,?,?,?,?,?,?)","a","b","c","d","e","f","g","h"])x";
    std::string two = R"(["INSERT INTO t)" + rest + R"(,["INSERT INTO u)" + rest;
    Memory pool({max_memory_bytes / 20, 0, max_all_decoded_bytes / 20});
    rqlite::Request request = rqlite::read_array(
        parse_json("[" + list_of(two) + "]").get(), false, claim_in(pool));
    for (const sql::Statement &statement : request.statements) {
        assert_int_equal(statement.values.at(7).as.bytes.len, 1);
        assert_memory_equal(statement.values.at(7).as.bytes.data, "h", 1);
    }
}

void only_named_columns_count_as_copies(void **)
{
    const std::string value = "last_insert_rowid() || '" + std::string(9999, 'a') + "'";
    std::string nested = value;
    for (int depth = 0; depth < 6; depth++) {
        sql::SharedText text = sql::parse("INSERT INTO t VALUES(" + nested + ")");
        std::size_t size = session::fill_counters(*text, {}, {}).size();
        assert_in_range(sql::rewritten_size(*text), size, size + value.size() / 2);
        nested.insert(0, "(Select ").append(")");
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

void a_namespace_gets_half_of_what_others_leave(void **)
{
    Memory memory({32 * mib, 16 * mib, 0});
    SharedAccount first = account_in(memory);
    Share body(&Amounts::bodies);
    Share answers[4];
    assert_int_equal(body.resize(first, 8 * mib), DEBROS_ELIMIT);
    assert_int_equal(body.resize(first, 7 * mib), 0);
    assert_int_equal(answers[0].resize(first, 8 * mib), DEBROS_ELIMIT);
    const struct {
        const char *ns;
        const char *key;
        std::size_t room;
    } others[] = {{"a", "1", 7 * mib}, {"a", "2", 2 * mib}, {"b", "3", 7 * mib}};
    Share *answer = &answers[1];
    for (const auto &[ns, key, room] : others) {
        SharedAccount other = account_in(memory, ns, key);
        assert_int_equal(answer->resize(other, room + 1), DEBROS_EBUSY);
        assert_int_equal(answer++->resize(other, room), 0);
    }
    body.release();
    assert_int_equal(memory.used(), 16 * mib);
}

void a_tree_leaves_an_eighth(void **)
{
    Memory memory({32 * mib, 0, 0});
    SharedAccount first = account_in(memory);
    SharedAccount other = account_in(memory, "b");
    Share tree(&Amounts::trees);
    Share answer;
    assert_int_equal(tree.resize(first, 28 * mib + 1), DEBROS_ELIMIT);
    assert_int_equal(tree.resize(first, 28 * mib), 0);
    assert_int_equal(answer.resize(other, 4 * mib), DEBROS_EBUSY);
    assert_int_equal(answer.resize(other, 3 * mib), 0);
}

void owners_take_turns_at_a_worker(void **)
{
    Loop loop;
    Worker worker(loop);
    std::string order;
    worker.run([&loop] { loop.ask([] {}); }, nullptr, "a"); // it waits for the loop
    for (const char *job : {"a1", "a2", "a3", "b1", "b2"}) {
        worker.run([&order, job] { order += job; }, nullptr, {job, 1});
    }
    while (worker.is_busy()) {
        loop.turn(100);
    }
    assert_string_equal(order.c_str(), "b1a1b2a2a3");
}

} // namespace

int main()
{
    const CMUnitTest tests[] = {
        cmocka_unit_test(trees_count),
        cmocka_unit_test(statements_of_rqlite_count),
        cmocka_unit_test(a_full_body_of_short_texts_fits),
        cmocka_unit_test(only_named_columns_count_as_copies),
        cmocka_unit_test(statements_of_hrana_count),
        cmocka_unit_test(a_namespace_gets_half_of_what_others_leave),
        cmocka_unit_test(a_tree_leaves_an_eighth),
        cmocka_unit_test(owners_take_turns_at_a_worker),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
