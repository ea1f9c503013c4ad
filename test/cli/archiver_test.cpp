// The archiver and retention over weeks. The judge is a restore, beside the model's sums.
// ARCHIVER_SEEDS=1000 tries more histories.
#include "archive/client_source.hpp"
#include "archive/replay.hpp"
#include "archive/retention.hpp"
#include "archive/verify.hpp"
#include "process/work_folder.hpp"
#include "archive_model.hpp"

#include <cstdio>
#include <cstdlib>
#include <utility>

#include "cmocka.hpp"

using namespace archive_model;

static int code_of(const std::function<void()> &call)
{
    try {
        call();
    } catch (const cli::Failure &failure) {
        return failure.code();
    }
    return 0;
}

struct World {
    Cluster cluster;
    MemoryBucket bucket;
    Store store = Store::open_for(bucket, Key("key"), std::string(32, 'c'));
    Settings settings{hour_ms, 2 * day_ms};
    std::unique_ptr<Archiver> archiver;
    std::string said;
    int64_t skew_ms = 0;            // of the archiver
    bool lacks_lost_writes = false; // The log may not have them, before go_back().
    bool has_late_objects = false;  // They can bring the first of these writes.
    cli::WorkFolder folder;
    // The model has no tables in _system. Only a test with one life of each name asks.
    Timeline::HasMoved has_moved;

    World()
    {
        settings.survey_ms = 6 * hour_ms;
        cluster.create("_system");
        cluster.create("shop");
        restart();
    }
    void restart()
    {
        settings.writer++;
        archiver = std::make_unique<Archiver>(settings);
    }
    Now now() const
    {
        return {cluster.now_ms, cluster.now_ms + skew_ms};
    }
    // Each hour has a write of _system, as the notes are, and one of `busy`.
    void pass(int hours, const char *busy = nullptr)
    {
        for (int i = 0; i < hours; i++) {
            cluster.write("_system");
            if (busy != nullptr) {
                cluster.write(busy);
            }
            cluster.now_ms += hour_ms;
            work();
        }
    }
    void work()
    {
        for (int n = 0; auto job = archiver->poll(now()); n++) {
            assert_true(n < 100000);
            job->run(cluster, store);
            archiver->done(std::move(job), now());
        }
        for (const Notice &notice : archiver->take_notices()) {
            said += notice.text + "\n";
        }
    }
    bool has_said(const char *text) const
    {
        return said.find(text) != std::string::npos;
    }
    Spans spans(const std::string &ns)
    {
        return Timeline(store, has_moved).spans(list_history(bucket, ns));
    }
    void check_moment(Timeline &timeline, const History &history, Moment at)
    {
        std::string file = folder.new_path();
        Plan plan = timeline.plan(history, at);
        Reached reached = replay(timeline, plan, file, Pace{0});
        std::remove(file.c_str());
        uint64_t sum = reached.sum;
        int64_t ms = at.value_or(reached.time_ms);
        if (lacks_lost_writes && cluster.copied_ms < ms && ms <= cluster.went_back_ms &&
            sum == cluster.sum_at(history.ns, cluster.copied_ms)) {
            return;
        }
        if (has_late_objects && ms <= cluster.went_back_ms) {
            for (auto [since, state] : cluster.sums.at(history.ns)) {
                if (state == sum && cluster.copied_ms < since && since <= ms) {
                    return;
                }
            }
        }
        // An object can end within a millisecond.
        if (sum != cluster.sum_at(history.ns, ms) &&
            sum != cluster.sum_at(history.ns, ms - 1)) {
            throw std::runtime_error("a wrong state of " + history.ns + " at " +
                                     std::to_string(ms) + (at ? "" : ", the newest"));
        }
    }
    void check_now(const std::string &ns)
    {
        Timeline timeline(store);
        check_moment(timeline, list_history(bucket, ns), archiver->archived_until());
        assert_true(cluster.now_ms - archiver->archived_until() < 2 * hour_ms);
    }
    void check_offers()
    {
        Timeline timeline(store, has_moved);
        for (const BadObject &fault : timeline.faults()) {
            throw std::runtime_error(fault.what());
        }
        list_histories(bucket, [&](const History &history) {
            for (const std::string &name : timeline.missing(history)) {
                throw std::runtime_error("it misses " + name);
            }
            for (auto [from, until] : timeline.spans(history)) {
                for (int64_t ms : {from, (from + until) / 2, until}) {
                    check_moment(timeline, history, ms);
                }
            }
        });
    }
    // However old it is, it comes back, and a span names it.
    int64_t check_newest(const std::string &ns)
    {
        Timeline timeline(store, has_moved);
        History history = list_history(bucket, ns);
        check_moment(timeline, history, std::nullopt);
        int64_t until_ms = timeline.plan(history, {}).route.until_ms;
        check_moment(timeline, history, until_ms);
        return until_ms;
    }
    // The newest state, and both sides of each change. A restore may refuse them.
    void check_states()
    {
        Timeline timeline(store);
        list_histories(bucket, [&](const History &history) {
            std::set<Moment> moments{std::nullopt};
            for (auto [ms, sum] : cluster.sums.at(history.ns)) {
                moments.insert({ms - 1, ms + 1});
            }
            for (auto [from, until] : timeline.spans(history)) {
                moments.insert({from, until});
            }
            for (Moment at : moments) {
                code_of([&] { check_moment(timeline, history, at); });
            }
        });
    }
    std::vector<SetName> bases(const std::string &ns)
    {
        std::vector<SetName> found;
        for (const Set &set : list_history(bucket, ns).sets) {
            if (set.name.since == 0) {
                found.push_back(set.name);
            }
        }
        return found;
    }
};

static void a_put_that_leaves_a_part_is_repeated(void **)
{
    for (int torn = 1, n_puts = torn; n_puts >= torn; torn++) {
        World w;
        n_puts = 0;
        w.bucket.is_torn = [&] {
            n_puts++;
            return n_puts == torn || n_puts == torn + 1;
        };
        w.pass(4, "shop");
        w.cluster.create("blog");
        w.pass(4, "shop");
        w.bucket.is_torn = [] { return false; };
        w.pass(3, "blog");
        for (const char *folder : {"log/", "pages/"}) {
            for (const std::string &name : w.bucket.names(folder)) {
                (void)w.store.read(name);
            }
        }
        assert_false(w.has_said("damaged"));
        assert_int_equal(w.spans("shop").size(), 1);
        w.check_offers();
        w.check_now("blog");
    }
}

static void an_archive_has_one_key_and_cluster_also_without_its_header(void **)
{
    World w;
    w.pass(1);
    const std::string id = w.store.cluster_id();
    const std::string header = w.bucket.objects[header_name];
    for (int damage = 0; damage < 3; damage++) {
        w.bucket.objects[header_name][30] = damage == 0 ? 'c' : 'd';
        if (damage == 2) {
            w.bucket.remove(header_name);
        }
        assert_int_equal(code_of([&] { Store::open_for(w.bucket, Key("other"), id); }),
                         6);
        assert_int_equal(
            code_of([&] { Store::open_for(w.bucket, Key("key"), std::string(32, 'd')); }),
            6);
        Store store = Store::open(w.bucket, Key("key"));
        assert_true(store.cluster_id() == id &&
                    store.bad_header().has_value() == (damage > 0));
        w.pass(7);
        assert_true(w.bucket.objects[header_name] == header);
    }
}

static void an_object_opens_only_whole_and_under_its_name(void **)
{
    World w;
    w.store.write("a", "text");
    const std::string good = w.bucket.objects["b"] = w.bucket.objects["a"];
    assert_true(w.store.read("a") == "text");
    assert_int_equal(code_of([&] { w.store.read("b"); }), 1);
    for (size_t i = 0; i < good.size(); i++) {
        (w.bucket.objects["a"] = good)[i] ^= 1;
        assert_int_equal(code_of([&] { w.store.read("a"); }), 1);
        w.bucket.objects["a"].resize(i);
        assert_int_equal(code_of([&] { w.store.read("a"); }), 1);
    }
}

static void the_checksums_of_a_large_database_take_several_objects(void **)
{
    World w;
    End end{max_object_checksums + 5};
    end.checksums.assign(end.n_pages, 7);
    end.sum = sum_of(end.checksums);
    SetName set{"shop", 0, 9, 5};
    w.store.write(set.end(1), encode_end(end));
    w.store.write(set.part(0), encode_checksums(end, 1));
    assert_true(w.store.read_end(set, 1).checksums == end.checksums);
}

static void the_catalog_tells_a_skip_from_a_loss(void **)
{
    MemoryBucket bucket;
    for (uint64_t i = 1; i <= 2500; i++) {
        bucket.put(LogName{3, 10 * i, 10 * i + 9, 1, 1, i == 2200}.text(), "");
        bucket.put(
            LogName{3, 10 * i + 1, 10 * i + 2, 1, 2}.text() + (i < 2000 ? "" : "~"), "");
    }
    bucket.remove(LogName{3, 23000, 23009, 1, 1}.text());
    GroupLog log = list_logs(bucket).at(3);
    assert_int_equal(log.holes.size(), 2);
    assert_true(log.holes[0].first == 22000 && !log.holes[0].is_missing);
    assert_true(log.holes[1].last == 23009 && log.holes[1].is_missing);
    assert_int_equal(log.runs.size(), 7);
    for (const LogRun &run : log.runs) {
        assert_int_equal(list_run(bucket, run).size(), run.n_objects);
    }
}

static void a_restart_and_a_second_archiver_cost_no_set(void **)
{
    World w;
    w.pass(2, "shop");
    w.restart();
    w.pass(2, "shop");
    w.cluster.is_taken = true;
    size_t n_puts = w.bucket.n_puts;
    w.pass(3, "shop");
    assert_true(w.has_said("another archiver") && w.bucket.n_puts == n_puts);
    w.cluster.is_taken = false;
    w.pass(2, "shop");
    assert_int_equal(w.cluster.n_views, 2);
    assert_int_equal(w.spans("shop").size(), 1);
    assert_true(w.cluster.noted_ms > w.cluster.now_ms - 2 * hour_ms);
    w.check_now("shop");
}

static void an_archiver_warns_while_another_url_gets_the_commits(void **)
{
    for (bool has_other_url : {false, true}) {
        World w;
        w.pass(2, "shop");
        MemoryBucket elsewhere;
        Store other = Store::open_for(has_other_url ? elsewhere : w.bucket, Key("key"),
                                      w.store.cluster_id());
        std::unique_ptr<Archiver> waiting = std::move(w.archiver);
        w.restart();
        for (int hour = 0; hour < 5 * idle_rounds; hour++) {
            for (bool waits : {false, true}) {
                std::swap(w.store, other);
                w.cluster.is_taken = waits;
                waits ? w.work() : w.pass(1);
                w.archiver.swap(waiting);
            }
        }
        assert_int_equal(w.has_said("This one gets nothing"), has_other_url);
        w.cluster.is_taken = false;
        w.archiver.swap(waiting);
        w.said.clear();
        w.pass(2);
        assert_int_equal(w.has_said("it ends now"), has_other_url);
    }
}

static void a_span_ends_where_the_namespace_may_have_moved(void **)
{
    for (int n_writes : {0, 1, 7, 10}) { // A round has 7 entries.
        World w;
        w.pass(1);
        for (int i = 0; i < n_writes; i++) {
            w.cluster.write(i + 1 < n_writes ? "_system" : "shop");
        }
        int64_t last_ms = w.cluster.now_ms += 1000;
        w.cluster.databases.erase("shop");
        for (int i = 0; i < 20; i++) {
            w.cluster.write("_system");
        }
        w.pass(1);
        assert_int_equal(w.spans("shop").back().until_ms, last_ms);
        w.check_offers();
    }
}

static void a_span_lasts_until_the_change_that_the_leader_names(void **)
{
    for (int form = 0; form < 8; form++) {
        World w;
        w.cluster.create("other");
        w.pass(1);
        for (int i = (form & 1) != 0 ? 20 : 1; i > 0; i--) { // A round has 7 entries.
            w.cluster.now_ms += 1000;
            w.cluster.write("_system");
        }
        std::map<std::string, int64_t> ends;
        for (const char *ns : {"other", "shop"}) {
            ends[ns] = w.cluster.now_ms += 1000;
            w.cluster.leave(ns, false);
        }
        if ((form & 2) != 0) { // The note of this life must not count for the first one.
            w.cluster.create("shop");
            w.cluster.write("_system");
            w.cluster.leave("shop", false);
        }
        for (int i = (form & 4) != 0 ? 20 : 0; i > 0; i--) {
            w.cluster.write("_system");
        }
        w.pass(1);
        for (const auto &[ns, end_ms] : ends) {
            assert_int_equal(w.spans(ns).back().until_ms, end_ms);
        }
        w.check_offers();
    }
}

// The second of two idle objects then has a later time than its round.
static void two_rounds_in_a_millisecond_end_no_span(void **)
{
    World w;
    w.pass(1);
    LogName idle = list_logs(w.bucket)[0].newest();
    Log log = w.store.read_table(idle);
    log.entries.clear();
    idle.first = idle.last + 1;
    idle.time_ms = log.head_ms + 1;
    w.store.write(idle.text(), encode_log(log));
    int64_t last_ms = w.cluster.now_ms += 1000;
    w.cluster.leave("shop", false);
    w.restart();
    w.pass(1);
    assert_int_equal(w.spans("shop").back().until_ms, last_ms);
}

static void a_move_before_the_first_set_is_no_loss(void **)
{
    for (bool moves : {false, true}) {
        World w;
        w.pass(1);
        w.cluster.create("brief");
        w.cluster.write("brief");
        w.cluster.leave("brief", moves);
        w.pass(2);
        assert_int_equal(w.has_said("a restore can lack"), !moves);
    }
}

// Its name can come back without pages, and another group can be without a log.
static void an_erased_life_ends_at_the_horizon(void **)
{
    for (int form = 0; form < 8; form++) {
        World w;
        w.pass(2, "shop");
        w.bucket.is_late = [](auto &name) { return parse_set_object(name).has_value(); };
        if ((form & 1) != 0) {
            w.cluster.write("shop", Cluster::staged);
        }
        w.cluster.erase("shop");
        w.pass(50);
        uint32_t group = (form & 2) != 0 ? w.cluster.split(0) : 0;
        w.cluster.create((form & 4) != 0 ? "other" : "shop", group);
        w.cluster.is_silent = [=](uint32_t id) { return id != 0 && (form & 4) != 0; };
        w.pass(2);
        assert_false(list_history(w.bucket, "shop").sets.empty());
        assert_true(w.spans("shop").empty());
    }
}

// Other groups can change it from the move on. The first mark is lost, or has no state.
static void a_late_erasure_does_not_say_that_a_state_has_lasted(void **)
{
    for (int form = 0; form < 32; form++) {
        bool loses_mark = (form & 1) != 0;
        World w;
        w.settings.survey_ms = 100 * day_ms;
        w.restart();
        w.pass(2);
        if (!loses_mark) { // The archiver loses the sum, and learns no new one.
            w.bucket.objects.at(list_logs(w.bucket)[0].newest().text())[30] ^= 1;
            w.bucket.is_late = [](auto &name) {
                return parse_set_object(name).has_value();
            };
            w.restart();
            w.pass(1);
        }
        auto moved = w.cluster.databases.extract("shop");
        w.pass(1);
        int64_t after_ms = w.cluster.now_ms;
        if (loses_mark) {
            w.bucket.remove(list_history(w.bucket, "shop").marks.at(0).text());
        }
        w.pass((form & 2) != 0 ? 2 : 0);
        for (int i = (form & 16) != 0 ? 4 : 1; i > 0; i--) { // Some store no object.
            w.cluster.now_ms += hour_ms;
            w.work();
        }
        if ((form & 4) != 0) {
            w.restart();
        }
        if ((form & 8) != 0) {
            w.cluster.write("_system");
        }
        w.cluster.databases.insert(std::move(moved));
        w.cluster.erase("shop");
        w.pass(1);
        int64_t until_ms = w.spans("shop").back().until_ms;
        assert_true(after_ms - hour_ms * 3 / 2 < until_ms && until_ms < after_ms);
        Timeline timeline(w.store);
        History history = list_history(w.bucket, "shop");
        if (loses_mark) { // Else the damaged object is on the way.
            w.check_moment(timeline, history, until_ms);
            w.check_moment(timeline, history, std::nullopt);
        }
        for (int64_t ms = after_ms; ms <= w.cluster.now_ms; ms += hour_ms / 2) {
            assert_int_equal(code_of([&] { w.check_moment(timeline, history, ms); }),
                             cli::exit_not_found);
        }
    }
}

static void idle_namespaces_cost_nothing_and_hold_no_log(void **)
{
    World w;
    for (int i = 0; i < 50; i++) {
        w.cluster.create("idle~" + std::to_string(i));
    }
    w.pass(1);
    size_t n_puts = w.bucket.n_puts;
    for (int i = 0; i < 2 * idle_rounds; i++) {
        w.cluster.now_ms += hour_ms;
        w.work();
    }
    assert_int_equal(w.bucket.n_puts - n_puts, 2);
    w.pass(6 * 24, "shop");
    assert_int_equal(list_history(w.bucket, "idle~7").sets.size(), 1);
    assert_true(list_logs(w.bucket)[0].oldest().time_ms > w.cluster.now_ms - 5 * day_ms);
    w.restart();
    w.pass(1, "idle~7");
    w.check_now("idle~7");
    w.check_now("idle~8");
}

static void a_move_is_no_gap_and_its_source_goes_later(void **)
{
    World w;
    for (int i = 0; i < 3; i++) {
        w.pass(2, "shop");
        w.cluster.write("shop");
        w.cluster.move("shop");
        w.restart();
        w.pass(1, i == 0 ? nullptr : "shop");
    }
    assert_int_equal(w.spans("shop").size(), 1);
    w.check_offers();
    w.pass(4 * 24, "shop");
    assert_int_equal(w.bases("shop").front().group, 3);
    assert_int_equal(list_logs(w.bucket).size(), 2);
}

static void a_group_that_a_namespace_has_left_holds_the_note_back(void **)
{
    World w;
    w.cluster.move("shop");
    w.pass(2, "shop");
    w.cluster.write("shop");
    int64_t written_ms = w.cluster.now_ms;
    w.cluster.erase("shop");
    w.cluster.now_ms += hour_ms;
    w.restart();
    for (int n = 0; n < 100 && w.archiver->archived_until() <= written_ms; n++) {
        auto job = w.archiver->poll(w.now());
        assert_non_null(job.get());
        job->run(w.cluster, w.store);
        w.archiver->done(std::move(job), w.now());
    }
    assert_true(w.spans("shop").back().until_ms >= written_ms);
}

// The namespace leaves in each second of the outage. Its log is still there afterwards.
static void an_outage_does_not_end_a_group_that_a_namespace_has_left(void **)
{
    const int n_seconds = 40;
    for (int form = 0; form < 4 * n_seconds; form++) {
        World w;
        w.settings.every_ms = 5000;
        w.restart();
        w.cluster.move("shop");
        w.pass(2, "shop");
        bool moves = form % 2 == 0;
        bool is_down = true;
        if (form / 2 % 2 == 0) {
            w.bucket.fails = [&] { return is_down; };
        } else {
            w.cluster.is_silent = [&](uint32_t id) { return is_down && id == 1; };
        }
        int64_t written_ms = 0;
        for (int second = 0; second < 3 * n_seconds; second++) {
            if (second == form / 4) {
                w.cluster.write("shop");
                written_ms = w.cluster.now_ms;
                moves ? w.cluster.move("shop") : w.cluster.erase("shop");
            }
            is_down = second < n_seconds;
            w.cluster.now_ms += 1000;
            w.work();
        }
        Spans spans = w.spans("shop");
        assert_int_equal(spans.size(), 1);
        assert_true(spans.back().until_ms >= written_ms);
        assert_true(w.archiver->archived_until() > written_ms);
    }
}

// It loses its network just when it has learnt of the erasure.
static void the_outage_of_an_archiver_is_no_silence_of_a_group(void **)
{
    for (bool has_bucket : {false, true}) {
        World w;
        w.cluster.move("shop");
        w.pass(2, "shop");
        w.cluster.write("shop");
        int64_t written_ms = w.cluster.now_ms;
        w.cluster.erase("shop");
        w.cluster.is_silent = [](uint32_t id) { return id == 1; };
        w.pass(1);
        w.cluster.is_silent = [](uint32_t) { return true; };
        w.bucket.fails = [&] { return !has_bucket; };
        w.pass(8);
        w.cluster.is_silent = [](uint32_t) { return false; };
        w.bucket.fails = [] { return false; };
        w.pass(3);
        assert_true(w.spans("shop").back().until_ms >= written_ms);
    }
}

static void only_group_0_tells_that_a_silent_group_has_ended(void **)
{
    for (int form = 0; form < 8; form++) {
        bool moves = (form & 1) != 0;
        World w;
        w.cluster.move("shop");
        w.pass(2, "shop");
        w.cluster.write("shop");
        int64_t written_ms = w.cluster.now_ms;
        moves ? w.cluster.move("shop") : w.cluster.erase("shop");
        w.cluster.is_silent = [](uint32_t id) { return id == 1; };
        w.settings.once = (form & 2) != 0;
        if (form >= 2) {
            w.restart();
        }
        assert_int_equal(code_of([&] { w.pass(20); }),
                         w.settings.once ? cli::exit_unavailable : 0);
        assert_true(w.archiver->archived_until() < written_ms);
        w.cluster.is_silent = [](uint32_t) { return false; };
        if (w.settings.once || form >= 6) {
            w.restart();
        }
        w.pass(2);
        assert_int_equal(w.spans("shop").size(), 1);
        assert_true(w.spans("shop").back().until_ms >= written_ms);
        assert_true(w.archiver->archived_until() > written_ms);
    }
}

static void no_span_covers_a_group_that_no_archiver_has_seen(void **)
{
    for (bool moves : {false, true}) {
        World w;
        w.pass(2, "shop");
        w.cluster.move("shop");
        int64_t moved_ms = w.cluster.now_ms;
        w.cluster.write("shop");
        moves ? w.cluster.move("shop") : w.cluster.erase("shop");
        w.restart();
        w.pass(2);
        Spans spans = w.spans("shop");
        assert_int_equal(spans.size(), moves ? 2 : 1);
        assert_true(spans.front().until_ms <= moved_ms);
        w.check_offers();
    }
}

static void an_heir_takes_the_place_of_a_lost_group(void **)
{
    World w;
    w.cluster.move("shop");
    w.pass(2, "shop");
    w.cluster.write("shop");
    w.cluster.move("shop");
    w.cluster.logs.erase(1);
    w.pass(6, "shop");
    assert_true(w.has_said("group 1 has ended: the archive lacks"));
    assert_int_equal(w.spans("shop").size(), 2);
    w.check_offers();
    w.check_now("shop");
}

static void a_lost_answer_to_the_first_put_leaves_no_hole(void **)
{
    World w;
    w.bucket.fails = [&] { return !list_logs(w.bucket).empty(); };
    w.pass(1);
    w.bucket.fails = [] { return false; };
    w.pass(2, "shop");
    assert_true(list_logs(w.bucket)[0].holes.empty());
}

static void an_archiver_without_its_bucket_lets_its_claim_end(void **)
{
    for (int hours : {0, 2}) { // in its first listing, and later
        World w;
        w.pass(hours, "shop");
        w.bucket.fails = [] { return true; };
        int64_t silence_ms = 0;
        for (int i = 0; i < 12; i++) {
            w.pass(1, "shop");
            silence_ms = std::max(silence_ms, w.cluster.now_ms - w.cluster.asked_ms);
        }
        assert_true(silence_ms > 3 * hour_ms);
        w.bucket.fails = [] { return false; };
        w.pass(6, "shop");
        w.check_now("shop");
        assert_int_equal(w.cluster.n_views, 2);
    }
}

static void an_archive_that_never_gets_whole_is_noted(void **)
{
    World w;
    w.cluster.noted_ms = -1;
    w.bucket.fails = [&w] { return w.bucket.objects.size() > 1; };
    w.pass(170);
    assert_int_equal(w.cluster.noted_ms, -1);
    w.pass(40);
    assert_int_equal(w.cluster.noted_ms, 0);
    w.bucket.fails = [] { return false; };
    w.pass(7);
    assert_true(w.cluster.noted_ms > 0);
}

static void a_failing_round_warns_once(void **)
{
    World w;
    w.pass(2, "shop");
    w.bucket.objects.clear();
    w.bucket.fails = [&] { return !std::exchange(w.bucket.objects, {}).empty(); };
    w.pass(1);
    for (int i = 0; i < 20; i++) {
        w.cluster.now_ms += 1000;
        w.work();
    }
    assert_true(w.has_said("is missing"));
    assert_int_equal(w.said.find("is missing"), w.said.rfind("is missing"));
}

static void two_that_begin_a_log_leave_no_missing_object(void **)
{
    World w;
    w.pass(2, "shop");
    auto of_first = w.bucket.objects;
    w.bucket.objects.clear();
    w.restart();
    w.pass(2, "shop");
    w.bucket.objects.merge(of_first);
    assert_int_equal(w.spans("shop").size(), 2);
    w.check_offers();
}

static void a_foreign_set_ends_no_gap(void **)
{
    for (uint64_t ahead : {0, 1000000}) {
        World w;
        w.pass(2, "shop");
        if (ahead != 0) {
            w.cluster.write("shop", Cluster::staged);
        }
        SetName set{"shop", 0, w.cluster.logs[0].last + ahead, 0, w.cluster.now_ms};
        w.bucket.put(set.end(0), "foreign");
        w.restart();
        w.pass(14, "shop");
        assert_int_equal(w.cluster.n_views, 3);
        w.bucket.remove(set.end(0));
        w.check_now("shop");
    }
}

static void a_foreign_log_object_costs_no_base_and_stops_the_notes(void **)
{
    World w;
    w.pass(2, "shop");
    std::string name = LogName{0, 1000000, 1000000, w.cluster.now_ms}.text();
    w.bucket.put(name, "foreign");
    w.pass(10, "shop");
    assert_true(w.has_said(name.c_str()));
    assert_true(w.archiver->archived_until() < w.cluster.now_ms - 2 * hour_ms);
    w.bucket.remove(name);
    w.pass(7, "shop");
    assert_int_equal(w.cluster.n_views, 2);
    w.check_now("shop");
}

static void a_set_with_a_wrong_sum_becomes_a_base(void **)
{
    World w;
    w.pass(1);
    w.cluster.forgets_pages = true;
    w.cluster.write("shop", Cluster::staged);
    w.pass(1);
    assert_int_equal(w.bases("shop").size(), 2);
    w.check_now("shop");
}

static void each_lost_object_is_made_up_for(void **)
{
    for (size_t i = 0, n = 1; i < n; i++) {
        World w;
        w.pass(2, "shop");
        w.cluster.write("shop", Cluster::staged);
        w.pass(3, "shop");
        n = w.bucket.objects.size();
        w.bucket.remove(w.bucket.names("").at(i));
        w.pass(4, "shop");
        w.check_now("shop");
        w.check_now("_system");
    }
}

enum Rollback { restarts = 1, was_never_written = 2, writes = 4, stages = 8, forms = 16 };

static void roll_back(int form, int n_writes)
{
    World w;
    w.pass((form & was_never_written) != 0 ? 0 : 1, "shop");
    Cluster old = w.cluster;
    w.cluster.create("later");
    w.pass(1, "shop");
    w.cluster.now_ms += hour_ms;
    w.work(); // The newest object has no entry.
    int64_t before_ms = w.spans("shop").front().until_ms;
    w.cluster.go_back(old);
    w.cluster.now_ms += hour_ms;
    for (int i = 0; i < n_writes; i++) {
        w.cluster.write(i == 1 && (form & writes) != 0 ? "shop" : "_system");
    }
    if ((form & stages) != 0) {
        w.cluster.write("shop", Cluster::staged);
    }
    if ((form & restarts) != 0) {
        w.restart();
    }
    w.work();
    w.check_offers();
    w.pass(7);
    w.check_offers();
    w.check_now("shop");
    assert_true(w.has_said("differs from its archived state"));
    assert_int_equal(w.spans("shop").front().until_ms, before_ms);
}

static void old_folders_give_no_moment_the_rows_of_another_history(void **)
{
    // The new log is shorter than the archived one, as long, or longer.
    for (int n_writes : {0, 5, 15}) {
        for (int form = 0; form < forms; form++) {
            roll_back(form, n_writes);
        }
    }
}

static void the_sums_show_old_folders_if_the_last_entry_is_gone(void **)
{
    World w;
    w.pass(1, "shop");
    Cluster old = w.cluster;
    w.pass(1, "shop");
    w.cluster.go_back(old);
    w.cluster.write("_system");
    w.cluster.write("_system");
    w.cluster.lose_log(0);
    w.pass(2);
    w.check_offers();
    w.check_now("shop");
}

static void a_stale_mark_ends_no_idle_log(void **)
{
    World w;
    w.lacks_lost_writes = true;
    w.pass(2, "shop");
    Cluster old = w.cluster;
    w.cluster.erase("shop");
    w.bucket.is_late = [](auto &) { return true; };
    w.pass(1);
    w.bucket.is_late = [](auto &) { return false; };
    w.cluster.go_back(old);
    w.cluster.now_ms += hour_ms;
    w.work();
    w.bucket.land(0);
    assert_int_equal(list_history(w.bucket, "shop").marks.at(0).kind, Mark::left);
    assert_true(w.spans("shop").front().until_ms > w.cluster.went_back_ms);
    w.check_offers();
    w.pass(2, "shop");
    w.check_offers();
    w.check_now("shop");
}

static void a_mark_without_its_round_leads_into_no_group(void **)
{
    World w;
    w.pass(2, "shop");
    w.cluster.move("shop");
    w.cluster.write("shop");
    w.bucket.is_late = [](auto &name) { return name.find(".came") != name.npos; };
    w.pass(1);
    w.cluster.erase("shop");
    w.pass(2);
    w.bucket.land(0);
    w.check_offers();
}

static void a_new_leader_with_other_blank_pages_stops_no_idle_group(void **)
{
    World w;
    w.pass(2);
    Cluster::Database &db = w.cluster.databases["shop"];
    w.cluster.fill(db, 0, db.written = 1); // This replica has kept an erased file.
    for (int i = 0; i < 3; i++) {
        w.cluster.now_ms += hour_ms;
        w.work();
    }
    assert_false(w.has_said("has failed"));
}

static void a_restart_that_needs_pages_sets_no_note_back(void **)
{
    World w;
    w.settings.set_ms = w.settings.keep_ms = 100 * day_ms;
    w.restart();
    w.pass(3 * idle_rounds);
    w.cluster.write("shop", Cluster::staged);
    w.restart();
    for (int n = 0; n < 100; n++) { // The note runs beside the set.
        std::vector<std::unique_ptr<Archiver::Job>> jobs;
        while (auto job = w.archiver->poll(w.now())) {
            jobs.push_back(std::move(job));
        }
        for (auto &job : jobs) {
            job->run(w.cluster, w.store);
            w.archiver->done(std::move(job), w.now());
        }
        assert_true(w.cluster.noted_ms > w.cluster.now_ms - 2 * idle_rounds * hour_ms);
    }
    assert_true(w.cluster.noted_ms > w.cluster.now_ms - hour_ms);
}

static void a_takeover_looks_for_no_object_of_its_earlier_turn(void **)
{
    World w;
    w.pass(2, "shop");
    auto first = std::move(w.archiver);
    w.restart();
    w.pass(7 * 24, "shop"); // Retention takes these objects.
    w.archiver = std::move(first);
    w.cluster.is_taken = true;
    w.pass(1);
    w.cluster.is_taken = false;
    w.pass(1);
    assert_true(w.cluster.noted_ms > w.cluster.now_ms - hour_ms);
}

static void a_note_finds_a_bucket_that_is_emptied_or_old(void **)
{
    for (std::string lost : {"", "log/", "pages/", "the newest"}) {
        World w;
        w.settings.survey_ms = w.settings.set_ms = w.settings.keep_ms = 100 * day_ms;
        w.restart();
        w.pass(2, "shop");
        auto old = w.bucket.objects;
        w.pass(idle_rounds + 2, "shop");
        for (const std::string &name : w.bucket.names(lost)) {
            w.bucket.remove(name);
        }
        if (lost == "the newest") {
            w.bucket.objects = old;
        }
        int64_t noted_ms = w.cluster.noted_ms;
        w.pass(idle_rounds, "shop");
        assert_int_equal(w.cluster.noted_ms, noted_ms);
        w.check_now("shop");
        w.pass(idle_rounds);
        assert_true(w.cluster.noted_ms > noted_ms);
    }
}

static void no_note_advances_until_a_loss_is_made_up_for(void **)
{
    enum { no_list = 1, no_get = 2, no_base = 4, hourly = 8 };
    for (int form : {1, 3, 4, 5, 7, 12}) {
        World w;
        w.settings.set_ms = w.settings.keep_ms = 100 * day_ms;
        w.settings.survey_ms = (form & hourly) != 0 ? 6 * hour_ms : 100 * day_ms;
        w.restart();
        w.pass(idle_rounds + 10);
        w.bucket.objects.clear();
        w.bucket.refuses_list = (form & no_list) != 0;
        w.bucket.refuses_get = [&](auto &name) { // as Amazon, without s3:ListBucket
            return (form & no_get) != 0 && w.bucket.refuses_list &&
                   w.bucket.objects.count(name) == 0;
        };
        w.bucket.is_late = [&](auto &name) {
            return (form & no_base) != 0 && name.rfind("pages/shop/", 0) == 0;
        };
        int64_t noted_ms = w.cluster.noted_ms;
        w.pass(3 * idle_rounds, "shop");
        assert_int_equal(w.cluster.noted_ms, noted_ms);
        w.bucket.refuses_list = false;
        if ((form & no_base) != 0) {
            w.pass(3 * idle_rounds, "shop");
            assert_int_equal(w.cluster.noted_ms, noted_ms);
        }
        w.bucket.is_late = [](auto &) { return false; };
        w.pass(idle_rounds + 2, "shop");
        assert_true(w.cluster.noted_ms > w.cluster.now_ms - (idle_rounds + 1) * hour_ms);
        w.check_now("shop");
    }
}

static void errors_of_reads_hold_back_only_the_note(void **)
{
    for (int hours : {2, 4 * int(idle_rounds)}) {
        World w;
        w.settings.set_ms = w.settings.keep_ms = 100 * day_ms;
        w.restart();
        w.pass(idle_rounds, "shop");
        int64_t noted_ms = w.cluster.noted_ms;
        w.bucket.refuses_list = true;
        w.bucket.refuses_get = [](auto &) { return true; };
        w.pass(hours, "shop");
        assert_int_equal(w.cluster.noted_ms, noted_ms);
        w.bucket.refuses_list = false;
        w.bucket.refuses_get = [](auto &) { return false; };
        w.check_now("shop");
        w.pass(1);
        assert_true(w.cluster.noted_ms > w.cluster.now_ms - hour_ms);
        assert_int_equal(w.cluster.n_views, 2);
    }
}

static void a_set_that_is_given_up_leaves_no_parts(void **)
{
    for (std::string failing : {"/00000002", "/end-", "a wrong sum"}) {
        World w;
        w.pass(1);
        w.bucket.is_late = [&](auto &name) { return name.find(failing) != name.npos; };
        w.cluster.forgets_pages = failing == "a wrong sum";
        for (int i = 0; i < 3; i++) {
            w.cluster.write("shop", Cluster::staged);
        }
        w.pass(20);
        if (failing == "/end-") { // It can land after its error.
            w.bucket.land(0);
            w.check_offers();
            assert_int_equal(w.spans("shop").size(), 2);
        } else { // One can be in work.
            assert_in_range(list_history(w.bucket, "shop").sets.size(), 1, 2);
        }
    }
}

static void retention_keeps_the_time_and_a_day_more(void **)
{
    World w;
    w.cluster.create("erased");
    w.pass(2, "erased");
    w.cluster.erase("erased");
    for (int day = 0; day < 12; day++) {
        Timeline before(w.store);
        History history = list_history(w.bucket, "shop");
        Spans spans = before.spans(history);
        assert_int_equal(spans.size(), 1);
        assert_true(day < 3 || day > 8 ||
                    spans[0].from_ms <= w.cluster.now_ms - 2 * day_ms);
        if (day == 8) {
            w.settings.keep_ms = 5 * hour_ms;
            w.restart();
        }
        w.pass(23, "shop");
        w.check_moment(before, history, spans[0].from_ms); // a restore that has begun
        assert_true(w.bucket.objects.size() < 200);
    }
    assert_true(w.bucket.names("pages/erased/").empty());
}

// It has no set in its new group, and only the objects of idle rounds tell retention that
// the old log has no change of it.
static void a_restore_that_has_begun_does_without_what_retention_takes(void **)
{
    for (int form = 0; form < 8; form++) {
        World w;
        w.cluster.move("shop");
        w.pass(2);
        for (int i = 0; i < 2; i++) {
            w.cluster.logs[1].last++; // as after an election
            w.pass(8);
        }
        w.cluster.logs[1].last += form % 2; // in the object that has the move
        w.cluster.move("shop");
        w.bucket.is_late = [](auto &name) {
            auto object = parse_set_object(name);
            return object && object->set.group == 2;
        };
        w.pass(form < 4 ? 57 : 66, "shop"); // The first object can be of an idle round.
        KeptListings s3(w.bucket);
        Store own = Store::open((form & 2) != 0 ? w.store.bucket() : s3, w.store.key());
        Timeline begun(own);
        History history = list_history(w.bucket, "shop");
        int64_t at_ms = begun.spans(history).at(0).until_ms;
        size_t n_listed = w.bucket.names(log_folder(1)).size();
        w.pass(form < 4 ? 20 : 8, "shop");
        assert_true(w.bucket.names(log_folder(1)).size() < n_listed);
        w.check_moment(begun, history, at_ms);
    }
}

static void verify_misses_no_log_that_retention_takes_meanwhile(void **)
{
    World w;
    w.cluster.move("shop");
    w.pass(80, "shop");
    for (const std::string &name : w.bucket.names("log/")) { // Group 0 has no old one.
        auto log = parse_log_name(name);
        if (log && log->group == 0 && log->time_ms < w.cluster.now_ms - day_ms) {
            w.bucket.remove(name);
        }
    }
    for (const std::string &name : w.bucket.names("pages/")) { // SQLite cannot read them.
        w.bucket.remove(name);
    }
    Timeline timeline(w.store);
    std::string oldest = timeline.logs().at(1).oldest().text();
    w.bucket.fails = [&] {
        w.bucket.objects.erase(oldest);
        return false;
    };
    Verdict verdict = verify(timeline, Pace{0});
    assert_true(verdict.n_objects > 0 && verdict.faults.count(oldest) == 0);
}

// Group 0 has kept its log, so only the end of the other group shows the turn.
static void an_archiver_ends_no_log_that_another_has_continued(void **)
{
    World w;
    w.cluster.move("shop");
    w.pass(2, "shop");
    auto first = std::move(w.archiver);
    w.restart();
    w.pass(2, "shop");
    w.cluster.move("shop");
    w.pass(1, "shop");
    w.cluster.logs.erase(1);
    w.cluster.logs[2].first = 1;
    w.archiver = std::move(first);
    w.pass(5, "shop");
    assert_true(w.has_said("log/00000001/"));
    assert_int_equal(w.spans("shop").size(), 1);
    w.check_offers();
}

static void an_archiver_drains_a_group_again_that_another_has_begun(void **)
{
    World w;
    w.settings.survey_ms = hour_ms;
    w.restart();
    w.cluster.create("first", 1);
    w.pass(2);
    w.cluster.erase("first");
    w.pass(2);
    auto first = std::move(w.archiver);
    w.restart();
    w.cluster.create("second", 1);
    w.pass(3, "second");
    w.cluster.write("second");
    w.cluster.move("second");
    w.archiver = std::move(first);
    w.pass(3, "second");
    assert_int_equal(w.spans("second").size(), 1);
    w.check_offers();
}

// Group 0 gets a skip, also right after a round that knows of the move.
static void a_skip_near_a_move_gives_no_state_of_the_old_group(void **)
{
    for (size_t n_objects : {0, 1}) {
        World w;
        w.pass(2, "shop");
        w.cluster.leave("shop", true);
        for (int i = 0; i < 20; i++) {
            w.cluster.write("_system");
        }
        size_t n_puts = w.bucket.n_puts + n_objects;
        w.bucket.is_late = [&](auto &) { return w.bucket.n_puts >= n_puts; };
        w.pass(1);
        w.bucket.is_late = [](auto &) { return false; };
        w.cluster.lose_log(0);
        w.pass(3, "shop");
        uint64_t last = w.cluster.sum_at("shop", w.cluster.now_ms);
        w.cluster.erase("shop");
        w.pass(2);
        w.check_offers();
        Timeline timeline(w.store);
        Plan plan = timeline.plan(list_history(w.bucket, "shop"), std::nullopt);
        assert_int_equal(replay(timeline, plan, w.folder.new_path(), Pace{0}).sum, last);
    }
}

static void an_old_table_does_not_stand_for_a_damaged_newest_one(void **)
{
    World w;
    w.settings.survey_ms = 100 * day_ms;
    w.restart();
    w.pass(2, "shop");
    w.cluster.leave("shop", false);
    w.pass(3);
    int64_t until_ms = w.spans("shop").back().until_ms;
    w.bucket.remove(list_history(w.bucket, "shop").marks.at(0).text());
    w.bucket.objects.at(list_logs(w.bucket)[0].newest().text())[30] ^= 1;
    assert_int_equal(w.spans("shop").back().until_ms, until_ms);
}

// The second one lists after the move, and has not reached it. The first one was earlier.
static void the_newest_table_counts_if_another_writer_is_sure_of_less(void **)
{
    World w;
    w.pass(2, "shop");
    auto first = std::move(w.archiver);
    w.restart();
    w.pass(1);
    auto second = std::exchange(w.archiver, std::move(first));
    w.pass(1);
    w.cluster.write("shop");
    for (int i = 0; i < 20; i++) {
        w.cluster.write("_system");
    }
    w.pass(1);
    w.cluster.leave("shop", true);
    w.archiver = std::move(second);
    size_t n_puts = w.bucket.n_puts;
    w.bucket.is_late = [&](auto &) { return w.bucket.n_puts > n_puts + 1; };
    w.work();
    Timeline timeline(w.store);
    History history = list_history(w.bucket, "shop");
    for (const auto &[ms, sum] : w.cluster.sums.at("_system")) {
        Span span = timeline.spans(history).at(0);
        if (span.from_ms <= ms && ms <= span.until_ms) {
            w.check_moment(timeline, history, ms);
        }
    }
}

static void a_damaged_table_costs_readers_few_objects(void **)
{
    World w;
    for (int i = 0; i < 200; i++) {
        w.cluster.create("many~" + std::to_string(i));
    }
    w.pass(30);
    w.bucket.objects.at(list_logs(w.bucket)[0].newest().text())[30] ^= 1;
    w.restart();
    w.pass(10);
    size_t n_gets = 0;
    w.bucket.fails = [&] { return ++n_gets == 0; };
    Timeline timeline(w.store);
    list_histories(w.bucket, [&](const History &history) {
        assert_int_equal(timeline.spans(history).size(), 1);
    });
    assert_in_range(n_gets, 1, 30);
}

static void retention_needs_a_good_copy(void **)
{
    for (bool moves : {false, true}) {
        World w;
        w.pass(2, "shop");
        if (moves) {
            w.cluster.move("shop");
        }
        w.pass(moves ? 1 : 50, "shop");
        auto bases = w.bases("shop");
        assert_int_equal(bases.size(), 2);
        w.bucket.objects.at(bases[1].part(1))[30] ^= 1;
        w.pass(moves ? 6 * 24 : 4 * 24);
        assert_true(w.has_said((bases[1].part(1) + " is damaged").c_str()));
        assert_true(w.bucket.get(bases[0].part(1)).has_value());
        w.pass(7 * 24);
        assert_int_equal(w.bases("shop").size(), 1);
        w.check_offers();
    }
}

static void the_log_stays_that_leads_past_a_damaged_set(void **)
{
    World w;
    w.settings.keep_ms = 3 * day_ms;
    w.restart();
    w.pass(30, "shop");
    SetName set = list_history(w.bucket, "shop").sets.at(1).name;
    w.bucket.objects.at(set.part(0))[30] ^= 1;
    w.pass(5 * 24);
    assert_true(w.has_said((set.part(0) + " is damaged").c_str()));
    assert_true(list_logs(w.bucket)[0].oldest().first < set.index);
}

static void wrong_clocks_and_a_refused_delete_take_nothing(void **)
{
    for (int fault = 0; fault < 5; fault++) {
        World w;
        w.pass(60, "shop");
        std::string first = w.bases("shop").at(0).part(0);
        w.skew_ms = fault == 0 || fault == 2 ? 400 * day_ms : 0;
        w.cluster.skew_ms = fault == 1 || fault == 2 ? 400 * day_ms
                            : fault == 3             ? -400 * day_ms
                                                     : 0;
        w.bucket.refuses_delete = fault == 4;
        w.pass(fault == 4 ? 80 : 12, "shop");
        w.skew_ms = w.cluster.skew_ms = 0;
        w.pass(7, "shop");
        assert_true(w.bucket.get(first).has_value());
        assert_true(w.has_said("no DELETE") == (fault == 4));
        w.bucket.refuses_delete = false;
        w.pass(4 * 24, "shop");
        assert_false(w.bucket.get(first).has_value());
        w.check_now("shop");
    }
}

static void once_ends_with_all_or_with_an_error(void **)
{
    World w;
    w.settings.once = true;
    for (int i = 0; i < 3; i++) {
        w.restart();
        w.cluster.write("shop", Cluster::staged);
        w.cluster.move("shop");
        w.work();
        assert_true(w.archiver->is_finished());
        w.check_offers();
    }
    assert_int_equal(w.bases("shop").size(), 3);
    w.restart();
    w.bucket.fails = [] { return true; };
    assert_int_equal(code_of([&] { w.pass(9); }), cli::exit_unavailable);
}

// Two archivers that both believe they are alone. Their jobs run and end in any order.
struct Storm : World {
    struct Writer {
        std::unique_ptr<Archiver> archiver;
        std::vector<std::pair<std::unique_ptr<Archiver::Job>, bool>> jobs;
    };
    Writer writers[2];
    uint64_t state = 0;
    bool loses_answers = false;
    uint32_t staged_rarity = 3;

    uint32_t below(size_t n)
    {
        state = state * 6364136223846793005U + 1442695040888963407U;
        return (state >> 33) % n;
    }
    void change()
    {
        std::string ns = below(2) == 0 ? "shop" : below(8) == 0 ? "rare" : "kv~01";
        uint32_t what = below(50);
        if (cluster.databases.count(ns) == 0) {
            cluster.create(ns, below(cluster.logs.size()));
        } else if (what == 0) {
            cluster.erase(ns);
        } else if (what == 1) {
            cluster.move(ns);
        } else if (what == 2) {
            cluster.lose_log(cluster.databases[ns].group);
        } else {
            cluster.write(ns, what < 15 ? Cluster::How(what % 4) : Cluster::plain);
        }
    }
    void step(Writer &writer)
    {
        if (!bucket.late.empty() && below(20) == 0) {
            bucket.land(below(bucket.late.size()));
        }
        if (!writer.archiver || below(400) == 0) {
            restart();
            writer = {std::move(archiver), {}};
        }
        while (auto job = writer.archiver->poll(now())) {
            writer.jobs.emplace_back(std::move(job), false);
        }
        if (writer.jobs.empty()) {
            return;
        }
        auto at = writer.jobs.begin() + below(writer.jobs.size());
        if (at->second) {
            writer.archiver->done(std::move(at->first), now());
            for (const Notice &notice : writer.archiver->take_notices()) {
                if (cluster.went_back_ms == 0 &&
                    (notice.text.find("its log differs") != std::string::npos ||
                     notice.text.find("another URL") != std::string::npos)) {
                    throw std::runtime_error(notice.text);
                }
            }
            writer.jobs.erase(at);
        } else {
            at->first->run(cluster, store);
            at->second = true;
        }
    }
    // A namespace can come and go between two rounds, and still get a set.
    void run_short_lives(uint64_t seed)
    {
        state = seed;
        settings.keep_ms = 30 * day_ms;
        for (int i = 0; i < 600; i++) {
            step(writers[0]);
            if (cluster.databases.count("shop") == 0) {
                if (below(4) == 0) {
                    cluster.create("shop");
                }
            } else if (below(4) == 0) {
                cluster.erase("shop");
            } else if (below(4) == 0) {
                cluster.write("shop");
            }
            cluster.now_ms += below(4) == 0 ? hour_ms : 0;
        }
        restart();
        pass(2);
        check_offers();
        Timeline timeline(store);
        History history = list_history(bucket, "shop");
        for (const Route &route : timeline.routes(history)) { // as `verify` does
            replay(timeline, plan_of(history, route, {}), folder.new_path(), Pace{0});
        }
    }
    void run(uint64_t seed)
    {
        state = seed;
        std::map<std::string, Spans> offered;
        for (int day = 0; day < 9; day++) {
            bucket.fails = [this] { return below(150) == 0; };
            bucket.is_late = [this](auto &) { return below(100) == 0; };
            for (int i = 0; i < 720; i++) {
                cluster.now_ms += day_ms / 720;
                step(writers[below(1 + seed % 2)]);
                if (below(12) == 0) {
                    change();
                    cluster.write("_system");
                }
            }
            bucket.fails = [] { return false; };
            bucket.is_late = [](auto &) { return false; };
            check_offers();
            // What was offered stays so, until it passes the horizon.
            Timeline timeline(store);
            for (const auto &[ns, sums] : cluster.sums) {
                History history = list_history(bucket, ns);
                for (Span span : offered[ns]) {
                    int64_t ms = std::max(span.from_ms, timeline.horizon_ms());
                    if (ms <= span.until_ms) {
                        check_moment(timeline, history, ms);
                    }
                }
                offered[ns] = timeline.spans(history);
            }
        }
        for (int i = 0; i < 2; i++) { // After a start, idle groups get an object too.
            restart();
            pass(1);
        }
        for (const std::string &ns : cluster.namespaces()) {
            check_now(ns);
        }
    }
    void check_still_offered(const Spans &offered, bool ends_at_write)
    {
        Timeline timeline(store);
        History history = list_history(bucket, "shop");
        for (auto [from, until] : offered) {
            if (ends_at_write) { // The log may tell only the last write.
                auto written = std::prev(cluster.sums.at("shop").upper_bound(until));
                until = std::max(from, written->first);
            }
            for (int64_t ms : {from, (from + until) / 2, until}) {
                if (ms >= timeline.horizon_ms()) {
                    check_moment(timeline, history, ms);
                }
            }
        }
        check_moment(timeline, history, std::nullopt);
    }
    // The name goes and comes back, also while the archiver stands still. Its newest
    // state has the last write, or else a restore warns.
    void run_returns(uint64_t seed)
    {
        state = seed;
        settings.keep_ms = 30 * day_ms;
        pass(1, "shop");
        Cluster::Database dropped;
        for (int life = 0; life < 8; life++) {
            uint32_t pace = below(3) * 2; // 0: no archiver runs
            auto go_on = [&] {
                cluster.now_ms += hour_ms;
                for (uint32_t n = pace * below(4); n > 0; n--) {
                    step(writers[0]);
                }
            };
            if (life > 0 && below(2) == 0) {
                cluster.write("_system");
                cluster.databases["shop"] = dropped;
                cluster.sums["shop"][cluster.now_ms] = sum_of(dropped.checksums);
            } else if (life > 0) {
                cluster.erase_file("shop", 0);
                cluster.create("shop");
            }
            for (uint32_t n = 1 + below(3); n > 0; n--) {
                go_on();
                cluster.write("shop");
            }
            dropped = cluster.databases.at("shop");
            cluster.leave("shop", false);
            go_on();
            writers[0] = {};
            restart();
            pass(2);
            check_offers();
            Timeline timeline(store);
            Plan plan = timeline.plan(list_history(bucket, "shop"), {});
            bool has_all = replay(timeline, plan, folder.new_path(), Pace{0}).sum ==
                           sum_of(dropped.checksums);
            if (has_all == plan.lacks_changes) {
                throw std::runtime_error(has_all ? "a false warning" : "a silent loss");
            }
        }
    }
    // It is dropped or moves, after a busy or an idle time. Its file is erased later.
    void run_with_lost_marks(uint64_t seed)
    {
        state = seed;
        settings.survey_ms = below(2) == 0 ? hour_ms : 100 * day_ms;
        restart();
        auto write = [this](uint32_t most) {
            for (uint32_t n = below(most + 1); n > 0; n--) {
                cluster.now_ms += below(3) * 1000;
                bool is_there = cluster.databases.count("shop") != 0;
                cluster.write(is_there && below(2) == 0 ? "shop" : "_system");
            }
        };
        pass(1);
        pass(int(1 + below(below(4) == 0 ? 80 : 6)), below(2) == 0 ? "shop" : nullptr);
        write(12);
        uint32_t how = below(4);
        Cluster::Database old = cluster.databases.at("shop");
        if (how == 0) {
            cluster.write("shop", Cluster::staged);
        } else {
            cluster.leave("shop", how == 1);
        }
        if (seed % 4 != 0) { // Else only the mark has what the leader has told.
            cluster.logs[0].left.clear();
        }
        write(12);
        bool has_backlog = cluster.logs[0].last > list_logs(bucket)[0].newest().last + 5;
        bool is_erased = how == 0;
        bool is_lost = false;
        Spans offered;
        for (int hour = 0; hour < 8; hour++) {
            if (!is_erased && below(4) == 0) {
                is_erased = true;
                cluster.erase_file("shop", old.group);
                if (how == 2) {
                    cluster.create("shop");
                }
            }
            if (below(4) == 0) {
                restart();
            }
            write(2);
            cluster.now_ms += hour_ms;
            work();
            if (!std::exchange(is_lost, true)) {
                offered = spans("shop");
                bucket.remove(list_history(bucket, "shop").marks.at(0).text());
            }
            check_offers();
            check_still_offered(offered, has_backlog || !cluster.logs[0].left.empty());
        }
    }
    // The members keep only what the bucket lacks.
    void release_stored_log()
    {
        std::vector<uint32_t> live = cluster.groups();
        for (const auto &[id, log] : list_logs(bucket)) {
            auto own = cluster.logs.find(id);
            if (own == cluster.logs.end()) {
                continue;
            }
            own->second.first = std::max(own->second.first, log.newest().last);
            if (log.newest().last == own->second.last &&
                std::count(live.begin(), live.end(), id) == 0) {
                cluster.logs.erase(own);
            }
        }
    }
    // Each of two archivers is cut off while the other one works, and never hears of it.
    void run_in_turns(uint64_t seed)
    {
        state = seed;
        settings.survey_ms = below(2) == 0 ? hour_ms : 100 * day_ms;
        KeptListings ways[] = {KeptListings(bucket), KeptListings(bucket)};
        bucket.is_late = [odd = below(3)](const std::string &name) {
            auto object = parse_set_object(name);
            return object && object->set.group != 0 && object->set.group % 2 == odd;
        };
        restart();
        std::unique_ptr<Archiver> other = std::move(archiver);
        restart();
        for (int turn = 0; turn < 8; turn++) {
            store = Store::open(ways[turn % 2], store.key());
            for (uint32_t i = 0, n = 1 + below(below(8) == 0 ? 100 : 8); i < n; i++) {
                // Only a listing tells of a group that the other one has not finished.
                if (i == 0 ? turn > 0 && settings.survey_ms == hour_ms && below(2) == 0
                           : below(8) == 0) {
                    cluster.write("shop");
                    cluster.move("shop");
                }
                pass(1, below(2) == 0 ? "shop" : nullptr);
                release_stored_log();
            }
            store = Store::open(bucket, store.key());
            check_offers();
            if (spans("shop").size() != 1 || has_said("are lost")) {
                throw std::runtime_error("a turn has left a gap\n" + said);
            }
            archiver.swap(other);
        }
    }
    // Some groups are idle, or have entries without a change. Some sets are never stored.
    void pass_with_changes(uint32_t hours)
    {
        for (; hours > 0; hours--) {
            uint32_t what = below(24);
            if (what == 0) {
                cluster.move(below(2) == 0 ? "shop" : "idle");
            } else if (what < 3) {
                cluster.logs[cluster.databases.at("idle").group].last++;
            } else if (what == 3 && below(4) == 0) {
                cluster.write("idle");
            }
            pass(1, below(2) == 0 ? "shop" : nullptr);
        }
    }
    // Hours pass while a reader works, but fewer than the grace.
    void run_slow_readers(uint64_t seed)
    {
        state = seed;
        for (uint32_t i = 0, n = below(2) * 40; i < n; i++) { // Tables have two objects.
            cluster.create("many~" + std::to_string(i));
        }
        cluster.create("idle");
        pass(1);
        bucket.is_late = [this, odd = below(3)](const std::string &name) {
            auto object = parse_set_object(name);
            return object && object->set.group != 0 && object->set.group % 2 == odd;
        };
        pass_with_changes(60);
        KeptListings s3(bucket);
        for (int i = 0; i < 8; i++) {
            Store own = Store::open(below(2) == 0 ? store.bucket() : s3, store.key());
            Timeline timeline(own);
            std::string ns = below(3) == 0 ? "shop" : "idle";
            Spans offered = spans(ns);
            uint32_t n_calls = below(6);
            bucket.fails = [&] {
                if (n_calls-- == 0) {
                    pass_with_changes(17);
                }
                return false;
            };
            History history = list_history(bucket, ns);
            for (const std::string &name : timeline.missing(history)) {
                throw std::runtime_error("it misses " + name);
            }
            for (const Span &span : offered) {
                check_moment(timeline, history,
                             below(2) == 0 ? span.from_ms : span.until_ms);
            }
            bucket.fails = [] { return false; };
            pass_with_changes(below(6));
        }
    }
    // For longer than --keep, some groups are silent, and others get no new set.
    void run_with_long_outage(uint64_t seed)
    {
        state = seed;
        has_moved = [this](const Route &route) {
            return cluster.databases.at(route.set.ns).group > route.legs.back().group;
        };
        cluster.create("idle");
        pass(1);
        pass_with_changes(below(2) == 0 ? 5 : 90);
        std::map<std::string, int64_t> reached;
        for (const char *ns : {"shop", "idle"}) {
            reached[ns] = check_newest(ns);
        }
        bucket.is_late = [](const std::string &name) {
            auto object = parse_set_object(name);
            return object && object->set.ns != "_system";
        };
        uint32_t silent_from =
            below(3) == 0 ? UINT32_MAX : 1 + below(cluster.logs.size());
        for (int day = 0; day < 6; day++) {
            for (uint32_t n = day < 2 ? below(4) : 0; n > 0; n--) {
                const char *ns = below(2) == 0 ? "shop" : "idle";
                uint32_t what = below(5);
                if (what == 0) {
                    cluster.lose_log(cluster.databases.at(ns).group);
                } else if (what < 3) {
                    cluster.move(ns);
                } else {
                    cluster.write(ns, what == 3 ? Cluster::staged : Cluster::plain);
                }
                pass(int(1 + below(2)));
            }
            cluster.is_silent = [=](uint32_t id) { return id >= silent_from; };
            if (below(3) == 0) {
                restart();
            }
            pass(24, below(2) == 0 ? "shop" : nullptr);
            check_offers();
            for (auto &[ns, until_ms] : reached) {
                int64_t before_ms = std::exchange(until_ms, check_newest(ns));
                if (until_ms < before_ms || spans(ns).empty()) {
                    throw std::runtime_error("the newest state of " + ns + " is gone");
                }
            }
        }
        bucket.is_late = [](auto &) { return false; };
        cluster.is_silent = [](uint32_t) { return false; };
        restart();
        pass(4 * 24, "shop");
        check_offers();
        check_now("shop");
        assert_true(spans("shop").front().from_ms >= Timeline(store).horizon_ms());
    }
    void write_and_step(uint32_t n_steps)
    {
        uint32_t rarity = 1 + below(6);
        for (uint32_t i = 0; i < n_steps; i++) {
            cluster.now_ms += hour_ms / 16;
            if (below(rarity) == 0) {
                auto how = below(staged_rarity) == 0 ? Cluster::staged : Cluster::plain;
                cluster.write(cluster.namespaces().at(below(3)), how);
            }
            if (loses_answers && below(40) == 0) {
                cluster.erase("third");
                cluster.create("third");
            }
            step(writers[0]);
        }
    }
    // The members go back while sets are wanted, begun, or almost stored.
    void run_with_old_folders(uint64_t seed)
    {
        state = seed;
        lacks_lost_writes = true;
        cluster.create("third");
        pass(1);
        write_and_step(10 + below(40));
        Cluster old = cluster;
        bucket.fails = [&] { return loses_answers && below(3) == 0; };
        write_and_step(below(50));
        bucket.fails = [] { return false; };
        cluster.go_back(old);
        for (int i = 0; i < 2; i++) {
            write_and_step(40);
            check_offers();
        }
        for (int i = 0; i < 50; i++) { // The log outgrows the archived one.
            cluster.write("_system");
        }
        restart();
        pass(2);
        for (const std::string &ns : cluster.namespaces()) {
            check_now(ns);
        }
    }
    void run_with_old_folders_and_errors(uint64_t seed)
    {
        loses_answers = true;
        run_with_old_folders(seed);
    }
    // Objects of the old history land among those of the new one.
    void run_with_old_folders_and_late_puts(uint64_t seed)
    {
        state = seed;
        lacks_lost_writes = has_late_objects = true;
        loses_answers = below(2) == 0;
        staged_rarity = 3 + below(30);
        cluster.create("third");
        pass(1);
        write_and_step(10 + below(20));
        Cluster old = cluster;
        write_and_step(below(2) * below(30));
        bucket.is_late = [this](const std::string &name) {
            return parse_log_name(name) || below(3) == 0;
        };
        write_and_step(below(30));
        bucket.is_late = [](auto &) { return false; };
        cluster.go_back(old);
        for (int i = 0; i < 3; i++) {
            if (below(3) == 0) {
                writers[0] = {};
            }
            write_and_step(30);
            check_states();
        }
        while (!bucket.late.empty()) {
            bucket.land(0);
        }
        for (int i = 0; i < 80; i++) { // The log outgrows the archived one.
            cluster.write("_system");
        }
        restart();
        pass(2);
        check_states();
        for (const std::string &ns : cluster.namespaces()) {
            check_now(ns);
        }
    }
};

static void run_storms(void (Storm::*run)(uint64_t), uint64_t n_quick_seeds)
{
    const char *more = std::getenv("ARCHIVER_SEEDS");
    uint64_t n_seeds = more != nullptr ? std::strtoull(more, nullptr, 10) : n_quick_seeds;
    int n_failed = 0;
    for (uint64_t seed = 0; seed < n_seeds; seed++) {
        Storm storm;
        try {
            (storm.*run)(seed);
        } catch (const std::runtime_error &error) {
            std::fprintf(stderr, "seed %d: %s\n", int(seed), error.what());
            for (const std::string &name : storm.bucket.names("")) {
                std::printf("seed %d: %s\n", int(seed), name.c_str());
            }
            n_failed++;
        }
    }
    assert_int_equal(n_failed, 0);
}

static void each_offered_moment_is_right_in_a_storm(void **)
{
    run_storms(&Storm::run, 2);
}

static void no_archiver_calls_lost_what_another_has_stored(void **)
{
    run_storms(&Storm::run_in_turns, 10);
}

static void a_lost_mark_costs_no_moment_that_the_log_tells(void **)
{
    run_storms(&Storm::run_with_lost_marks, 20);
}

static void a_reader_needs_nothing_that_retention_takes_meanwhile(void **)
{
    run_storms(&Storm::run_slow_readers, 10);
}

static void the_newest_state_outlasts_the_horizon(void **)
{
    run_storms(&Storm::run_with_long_outage, 10);
}

static void no_route_leads_through_an_erasure(void **)
{
    run_storms(&Storm::run_short_lives, 20);
}

static void a_name_that_came_back_unseen_gets_a_warning(void **)
{
    run_storms(&Storm::run_returns, 20);
}

static void no_set_joins_the_log_of_another_history(void **)
{
    run_storms(&Storm::run_with_old_folders, 20);
}

static void no_object_joins_one_whose_answer_was_lost(void **)
{
    run_storms(&Storm::run_with_old_folders_and_errors, 20);
}

static void a_late_object_of_another_history_gives_no_wrong_state(void **)
{
    run_storms(&Storm::run_with_old_folders_and_late_puts, 20);
}

static void a_request_for_a_view_can_outlast_its_history(void **)
{
    World w;
    w.pass(1);
    w.cluster.write("shop", Cluster::staged);
    w.cluster.now_ms += hour_ms;
    auto finish = [&](std::unique_ptr<Archiver::Job> job) {
        job->run(w.cluster, w.store);
        w.archiver->done(std::move(job), w.now());
    };
    finish(w.archiver->poll(w.now())); // This round finds the gap.
    auto begin = w.archiver->poll(w.now());
    Cluster old = w.cluster;
    w.pass(1, "shop");
    w.cluster.go_back(old);
    finish(std::move(begin));
    assert_int_equal(w.cluster.views.size(), 1);
    w.work();
    w.pass(7);
    w.check_offers();
    w.check_now("shop");
}

static void a_read_behind_the_last_page_asks_the_leader(void **)
{
    auto fetch = [](const std::string &) -> std::string {
        throw cli::Failure(cli::exit_not_found, "no such view");
    };
    ClientSource source(Settings{}, fetch, nullptr, nullptr);
    assert_int_equal(code_of([&] { source.read({}, 0); }), cli::exit_not_found);
}

static void a_group_without_rounds_holds_up_no_set_of_another(void **)
{
    World w;
    for (const char *ns : {"a", "b", "c", "d", "e", "f"}) {
        w.cluster.create(ns, 1);
    }
    w.bucket.fails = [&] { // Its views are ahead of the log, and then its rounds fail.
        if (!w.bucket.names("pages/a/").empty()) {
            w.cluster.logs[1].entries[w.cluster.logs[1].last] = "malformed";
        } else {
            w.cluster.logs[1].last++;
        }
        return false;
    };
    w.pass(1);
    w.cluster.write("shop", Cluster::staged);
    w.pass(8);
    assert_true(w.has_said("the log of group 1 has failed"));
    assert_true(w.spans("a").empty() && w.cluster.views.empty());
    assert_true(w.spans("shop").back().until_ms > w.cluster.now_ms - hour_ms);
}

static void the_log_stays_while_its_sets_are_not_listed(void **)
{
    World w;
    w.settings.set_ms = w.settings.keep_ms = 5 * day_ms;
    for (int day = 0; day < 9; day++) { // The oldest moment still needs the first set.
        w.restart();
        w.pass(24, "shop");
    }
    decltype(w.bucket.objects) away;
    for (auto at = w.bucket.objects.begin(); at != w.bucket.objects.end();) {
        auto one = at++;
        if (one->first.rfind("pages/", 0) == 0) {
            away.insert(w.bucket.objects.extract(one));
        }
    }
    Retained retained;
    ClusterNow cluster;
    cluster.time_ms = w.cluster.now_ms;
    cluster.groups = {0};
    retain(retained, w.store, w.settings, cluster);
    w.bucket.objects.merge(away);
    w.check_now("shop");
    w.check_offers();
}

static const CMUnitTest archiver_tests[] = {
    cmocka_unit_test(a_put_that_leaves_a_part_is_repeated),
    cmocka_unit_test(an_archive_has_one_key_and_cluster_also_without_its_header),
    cmocka_unit_test(an_object_opens_only_whole_and_under_its_name),
    cmocka_unit_test(the_checksums_of_a_large_database_take_several_objects),
    cmocka_unit_test(the_catalog_tells_a_skip_from_a_loss),
    cmocka_unit_test(a_restart_and_a_second_archiver_cost_no_set),
    cmocka_unit_test(an_archiver_warns_while_another_url_gets_the_commits),
    cmocka_unit_test(a_span_ends_where_the_namespace_may_have_moved),
    cmocka_unit_test(two_rounds_in_a_millisecond_end_no_span),
    cmocka_unit_test(a_span_lasts_until_the_change_that_the_leader_names),
    cmocka_unit_test(a_late_erasure_does_not_say_that_a_state_has_lasted),
    cmocka_unit_test(idle_namespaces_cost_nothing_and_hold_no_log),
    cmocka_unit_test(a_move_is_no_gap_and_its_source_goes_later),
    cmocka_unit_test(a_group_that_a_namespace_has_left_holds_the_note_back),
    cmocka_unit_test(an_outage_does_not_end_a_group_that_a_namespace_has_left),
    cmocka_unit_test(the_outage_of_an_archiver_is_no_silence_of_a_group),
    cmocka_unit_test(only_group_0_tells_that_a_silent_group_has_ended),
    cmocka_unit_test(no_span_covers_a_group_that_no_archiver_has_seen),
    cmocka_unit_test(an_heir_takes_the_place_of_a_lost_group),
    cmocka_unit_test(a_lost_answer_to_the_first_put_leaves_no_hole),
    cmocka_unit_test(an_archiver_without_its_bucket_lets_its_claim_end),
    cmocka_unit_test(an_archive_that_never_gets_whole_is_noted),
    cmocka_unit_test(a_failing_round_warns_once),
    cmocka_unit_test(two_that_begin_a_log_leave_no_missing_object),
    cmocka_unit_test(a_foreign_set_ends_no_gap),
    cmocka_unit_test(a_foreign_log_object_costs_no_base_and_stops_the_notes),
    cmocka_unit_test(a_set_with_a_wrong_sum_becomes_a_base),
    cmocka_unit_test(each_lost_object_is_made_up_for),
    cmocka_unit_test(a_stale_mark_ends_no_idle_log),
    cmocka_unit_test(no_route_leads_through_an_erasure),
    cmocka_unit_test(a_mark_without_its_round_leads_into_no_group),
    cmocka_unit_test(a_new_leader_with_other_blank_pages_stops_no_idle_group),
    cmocka_unit_test(a_restart_that_needs_pages_sets_no_note_back),
    cmocka_unit_test(a_takeover_looks_for_no_object_of_its_earlier_turn),
    cmocka_unit_test(the_sums_show_old_folders_if_the_last_entry_is_gone),
    cmocka_unit_test(old_folders_give_no_moment_the_rows_of_another_history),
    cmocka_unit_test(a_note_finds_a_bucket_that_is_emptied_or_old),
    cmocka_unit_test(no_note_advances_until_a_loss_is_made_up_for),
    cmocka_unit_test(errors_of_reads_hold_back_only_the_note),
    cmocka_unit_test(a_set_that_is_given_up_leaves_no_parts),
    cmocka_unit_test(retention_keeps_the_time_and_a_day_more),
    cmocka_unit_test(a_restore_that_has_begun_does_without_what_retention_takes),
    cmocka_unit_test(an_archiver_ends_no_log_that_another_has_continued),
    cmocka_unit_test(verify_misses_no_log_that_retention_takes_meanwhile),
    cmocka_unit_test(an_archiver_drains_a_group_again_that_another_has_begun),
    cmocka_unit_test(a_skip_near_a_move_gives_no_state_of_the_old_group),
    cmocka_unit_test(an_old_table_does_not_stand_for_a_damaged_newest_one),
    cmocka_unit_test(the_newest_table_counts_if_another_writer_is_sure_of_less),
    cmocka_unit_test(a_damaged_table_costs_readers_few_objects),
    cmocka_unit_test(retention_needs_a_good_copy),
    cmocka_unit_test(the_log_stays_that_leads_past_a_damaged_set),
    cmocka_unit_test(wrong_clocks_and_a_refused_delete_take_nothing),
    cmocka_unit_test(once_ends_with_all_or_with_an_error),
    cmocka_unit_test(each_offered_moment_is_right_in_a_storm),
    cmocka_unit_test(no_archiver_calls_lost_what_another_has_stored),
    cmocka_unit_test(a_lost_mark_costs_no_moment_that_the_log_tells),
    cmocka_unit_test(a_reader_needs_nothing_that_retention_takes_meanwhile),
    cmocka_unit_test(the_newest_state_outlasts_the_horizon),
    cmocka_unit_test(an_erased_life_ends_at_the_horizon),
    cmocka_unit_test(a_move_before_the_first_set_is_no_loss),
    cmocka_unit_test(a_name_that_came_back_unseen_gets_a_warning),
    cmocka_unit_test(no_set_joins_the_log_of_another_history),
    cmocka_unit_test(no_object_joins_one_whose_answer_was_lost),
    cmocka_unit_test(a_late_object_of_another_history_gives_no_wrong_state),
    cmocka_unit_test(a_request_for_a_view_can_outlast_its_history),
    cmocka_unit_test(a_read_behind_the_last_page_asks_the_leader),
    cmocka_unit_test(a_group_without_rounds_holds_up_no_set_of_another),
    cmocka_unit_test(the_log_stays_while_its_sets_are_not_listed),
};

int main()
{
    return cmocka_run_group_tests(archiver_tests, nullptr, nullptr);
}
