// After DEBROS_COUNTERS_LOST, a session keeps only what the results prove.
#include "session/session.hpp"

#include "cmocka.hpp"

namespace
{

using namespace session;

Session after_loss(const char *sql, const Reply &reply)
{
    Session one;
    one.set_counters({7, 1, 1});
    Step step = one.run(parse(sql));
    step.counters->flags = DEBROS_COUNTERS_LOST;
    one.next(step, reply);
    assert_false(one.state().counters.knows_total);
    return one;
}

Reply success(std::int64_t id, std::int64_t rows)
{
    return {{}, 0, true, {{id, rows}}};
}

bool tells_id(Session one)
{
    return !one.run(parse("SELECT last_insert_rowid()")).error;
}

bool tells_changes(const Session &one)
{
    return !one.state().counters.mixes_changes;
}

void only_what_is_in_doubt_is_refused(void **)
{
    const char *insert = "INSERT OR FAIL INTO t SELECT * FROM u";
    const Reply failure = {{DEBROS_ESQL, 19, "constraint failed"}, 1, true, {}};
    assert_true(tells_id(after_loss(insert, success(9, 1))));
    assert_true(tells_id(after_loss("DELETE FROM t", success(0, 1))));
    assert_false(tells_id(after_loss(insert, success(0, 1))));
    assert_false(tells_id(after_loss(insert, failure)));
    assert_true(tells_changes(after_loss(insert, success(0, 1))));
    assert_false(tells_changes(after_loss(insert, failure)));
    assert_false(tells_changes(after_loss("DROP TABLE t", success(0, 0))));
}

} // namespace

int main()
{
    const CMUnitTest tests[] = {cmocka_unit_test(only_what_is_in_doubt_is_refused)};
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
