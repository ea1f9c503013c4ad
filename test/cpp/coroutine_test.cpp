// Coroutines and a real node: events by co_await, of topics and of keys.
#include <debros/debros.hpp>

#include "cmocka.hpp"
#include "folder.h"

#include <future>

// A coroutine that nobody waits for; it ends by itself, or with its handle.
struct Task {
    struct promise_type {
        Task get_return_object()
        {
            return {std::coroutine_handle<promise_type>::from_promise(*this)};
        }
        std::suspend_never initial_suspend()
        {
            return {};
        }
        std::suspend_never final_suspend() noexcept
        {
            return {};
        }
        void return_void()
        {
        }
        void unhandled_exception()
        {
            std::terminate();
        }
    };
    std::coroutine_handle<promise_type> handle;
};

static std::string folder;
static std::unique_ptr<debros::Node> node;

static std::unique_ptr<debros::Node> start(const char *name, bool callback_thread)
{
    debros::Config config;
    config.data_dir = folder + "/" + name;
    config.callback_thread = callback_thread;
    debros::init(config);
    auto started = std::make_unique<debros::Node>(config);
    started->start().get();
    return started;
}

static int set_up(void **)
{
    char path[256];
    test_folder_make(path, sizeof(path));
    folder = path;
    node = start("node", true);
    return 0;
}

static int tear_down(void **)
{
    node.reset();
    test_folder_remove(folder.c_str());
    return 0;
}

static Task listen(std::string &got, std::promise<void> &begun, std::promise<void> &over)
{
    debros::Subscription subscription = co_await node->pubsub().subscribe("a.>");
    begun.set_value();
    while (std::optional<debros::Event> event = co_await subscription) {
        got += event->type == DEBROS_EVENT_CLOSED ? "end" : event->message.payload;
        if (got.size() == 100) {
            subscription.close();
        }
    }
    over.set_value();
}

static void a_coroutine_gets_each_event_until_the_end(void **)
{
    std::string got;
    std::promise<void> begun;
    std::promise<void> over;
    listen(got, begun, over);
    begun.get_future().get();
    for (int i = 0; i < 100; i++) {
        node->pubsub().publish("a.b", std::string(1, char('a' + i % 26))).get();
    }
    over.get_future().get();
    assert_int_equal(got.size(), 103);
    for (std::size_t i = 0; i < 100; i++) {
        assert_int_equal(got[i], 'a' + i % 26);
    }
    assert_string_equal(got.c_str() + 100, "end");
}

static Task watch(std::promise<void> &begun, std::promise<std::string> &value)
{
    debros::Subscription subscription = co_await node->ns("default").kv().watch("stock/");
    begun.set_value();
    std::optional<debros::Event> event = co_await subscription;
    value.set_value(event->pair.key + "=" + event->pair.value);
}

static void keys_are_watched_in_the_same_way(void **)
{
    std::promise<void> begun;
    std::promise<std::string> value;
    watch(begun, value);
    begun.get_future().get();
    node->ns("default").kv().put("stock/cups", "3").get();
    assert_string_equal(value.get_future().get().c_str(), "stock/cups=3");
}

static Task wait_in_vain(debros::Pubsub pubsub, int &steps)
{
    debros::Subscription subscription = co_await pubsub.subscribe("t");
    steps++;
    co_await subscription;
    steps++;
}

// Its subscription goes with it: nobody calls it then.
static void a_coroutine_may_be_destroyed_while_it_waits(void **)
{
    auto other = start("other", false);
    int steps = 0;
    Task task = wait_in_vain(other->pubsub(), steps);
    while (steps == 0) {
        other->dispatch();
    }
    task.handle.destroy();
    other->pubsub().publish("t", "x").get();
    other.reset();
    assert_int_equal(steps, 1);
}

__attribute__((noinline)) static std::uintptr_t stack_depth()
{
    return reinterpret_cast<std::uintptr_t>(__builtin_frame_address(0));
}

static Task try_again(debros::Node &unstarted, std::vector<std::uintptr_t> &depths)
{
    for (int i = 0; i < 3; i++) {
        try {
            co_await unstarted.status();
        } catch (const debros::Error &) {
            depths.push_back(stack_depth());
        }
    }
}

static void refusals_do_not_fill_the_stack(void **)
{
    debros::Config config;
    config.client = true;
    debros::Node unstarted(config);
    std::vector<std::uintptr_t> depths;
    try_again(unstarted, depths);
    assert_int_equal(depths.size(), 3);
    assert_int_equal(depths[1], depths[2]);
}

int main()
{
    const CMUnitTest tests[] = {
        cmocka_unit_test(a_coroutine_gets_each_event_until_the_end),
        cmocka_unit_test(keys_are_watched_in_the_same_way),
        cmocka_unit_test(a_coroutine_may_be_destroyed_while_it_waits),
        cmocka_unit_test(refusals_do_not_fill_the_stack),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
