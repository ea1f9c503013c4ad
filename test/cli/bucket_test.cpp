// The folder, and the addresses of S3. test/process/data/s3_test.py has the requests.
#include "archive/bucket.hpp"
#include "archive/s3_signature.hpp"
#include "archive/store.hpp"
#include "files.hpp"

#include <atomic>
#include <filesystem>
#include <future>
#include <map>
#include <thread>

#include <unistd.h>
#include <utime.h>

#include "cmocka.hpp"

using cli::archive::open_bucket;
using Variables = std::map<std::string, std::string>;

struct Place {
    std::string top = std::filesystem::temp_directory_path() / "debros-bucket-XXXXXX";
    std::string root = std::string(::mkdtemp(top.data())) + "/new/folder";
    std::unique_ptr<cli::archive::Bucket> bucket = open_bucket(root);

    ~Place()
    {
        std::error_code ignored;
        std::filesystem::remove_all(top, ignored);
    }
    std::string listed(const std::string &prefix, const char *after = "",
                       int n = 99) const
    {
        std::string text;
        bucket->list(prefix, after, [&](const std::string &name, std::uint64_t size) {
            text += name + '=' + std::to_string(size) + ' ';
            return --n > 0;
        });
        return text;
    }
};

static int exit_of(const std::function<void()> &call)
{
    try {
        call();
    } catch (const cli::Failure &failure) {
        return failure.code();
    }
    return 0;
}

static void of_two_clusters_that_begin_at_once_one_is_refused(void **)
{
    const cli::archive::Key key("key");
    for (int round = 0; round < 20; round++) {
        Place at;
        auto begin = [&](char digit) {
            auto own = open_bucket(at.root);
            return exit_of([&] {
                cli::archive::Store::open_for(*own, key, std::string(32, digit));
            });
        };
        auto other = std::async(std::launch::async, begin, '1');
        int first = begin('2');
        assert_int_equal(first + other.get(), cli::exit_conflict);
    }
}

static void a_folder_keeps_objects(void **)
{
    Place at;
    assert_false(at.bucket->get("a").has_value());
    assert_string_equal(at.listed("").c_str(), "");
    assert_false(cli::exists(at.root));
    at.bucket->put_new("a", "");
    at.bucket->put_new("a", "later");
    at.bucket->put("log/0/b", "old");
    at.bucket->put("log/0/b", "newer");
    assert_true(at.bucket->get("log/0/b") == "newer");
    assert_string_equal(at.listed("").c_str(), "a=0 log/0/b=5 ");
    assert_string_equal(at.listed("log/").c_str(), "log/0/b=5 ");
    for (const char *name : {"a", "log/0/b", "log/0/b"}) {
        at.bucket->remove(name);
    }
    assert_true(std::filesystem::is_empty(at.root));
}

static void a_list_is_in_the_order_of_bytes(void **)
{
    Place at;
    for (const char *name : {"p/a/2", "p/b", "p/a-b/1", "p/a/1"}) {
        at.bucket->put(name, "");
    }
    assert_string_equal(at.listed("").c_str(), "p/a-b/1=0 p/a/1=0 p/a/2=0 p/b=0 ");
    assert_string_equal(at.listed("p/", "p/a/1").c_str(), "p/a/2=0 p/b=0 ");
    assert_string_equal(at.listed("p/", "a", 2).c_str(), "p/a-b/1=0 p/a/1=0 ");
    assert_string_equal(at.listed("p/", "q").c_str(), "");
}

static void old_drafts_are_removed_and_none_is_listed(void **)
{
    Place at;
    cli::make_directory(at.root);
    const utimbuf old{1, 1};
    const std::string young = "/.draft-" + std::to_string(std::time(nullptr)) + "-1-0";
    for (const char *name : {"/.draft-old", "/other", young.c_str()}) {
        cli::write_file(at.root + name, "x");
        ::utime((at.root + name).c_str(), &old);
    }
    at.bucket->put("a", "x");
    assert_false(cli::exists(at.root + "/.draft-old"));
    assert_true(cli::exists(at.root + young));
    cli::write_file(at.root + "/.draft-new", "x");
    assert_string_equal(at.listed("").c_str(), "a=1 other=1 ");
}

static void a_broken_folder_gives_errors(void **)
{
    Place at;
    at.bucket->put("a", "x");
    assert_int_equal(exit_of([&] { at.bucket->put("a/b", "x"); }), cli::exit_failed);
    std::filesystem::resize_file(at.root + "/a", cli::archive::max_object_bytes + 1);
    assert_int_equal(exit_of([&] { at.bucket->get("a"); }), cli::exit_limit);
    at.bucket->remove("a");
    assert_true(std::filesystem::is_empty(at.root));
    std::filesystem::create_symlink(".", at.root + "/circle");
    assert_int_equal(exit_of([&] { at.listed(""); }), cli::exit_failed);
}

static void a_folder_that_is_gone_is_not_replaced(void **)
{
    Place at;
    at.bucket->put("a", "x");
    std::filesystem::rename(at.root, at.top + "/away");
    assert_int_equal(exit_of([&] { at.bucket->put("b", "x"); }), cli::exit_unavailable);
    assert_false(cli::exists(at.root));
    std::filesystem::rename(at.top + "/away", at.root);
    at.bucket->put("b", "x");
    assert_string_equal(at.listed("").c_str(), "a=1 b=1 ");
}

static void threads_share_a_folder(void **)
{
    Place at;
    std::atomic<int> n_right{0};
    std::thread threads[16];
    for (int i = 0; i < 16; i++) {
        threads[i] = std::thread([&, name = "pages/x/" + std::to_string(i)] {
            at.bucket->put(name, name);
            n_right += at.bucket->get(name) == name;
            at.bucket->remove(name);
            at.listed("");
        });
    }
    for (std::thread &thread : threads) {
        thread.join();
    }
    assert_int_equal(n_right, 16);
}

static void a_mistyped_url_is_no_folder(void **)
{
    for (const char *url : {"", "s3:/b", "S3://b", "gs://b", "host:folder"}) {
        assert_int_equal(exit_of([&] { open_bucket(url); }), cli::exit_usage);
    }
}

static cli::archive::s3::Location locate(const char *url, Variables variables)
{
    variables.insert({{"AWS_ACCESS_KEY_ID", "id"},
                      {"AWS_SECRET_ACCESS_KEY", "secret"},
                      {"AWS_REGION", "eu-west-1"}});
    return cli::archive::s3::locate(
        url, [&](const char *name) { return variables[name].c_str(); });
}

static void addresses_of_s3(void **)
{
    assert_string_equal(locate("s3://b/p q/", {}).object_url("x~0/+").c_str(),
                        "https://b.s3.eu-west-1.amazonaws.com/p%20q/x~0/%2B");
    assert_string_equal(locate("s3://b", {}).list_url("", "").c_str(),
                        "https://b.s3.eu-west-1.amazonaws.com/?list-type=2");
    auto china = locate("s3://b.c", {{"AWS_REGION", "cn-north-1"}});
    assert_string_equal(china.object_url("x").c_str(),
                        "https://s3.cn-north-1.amazonaws.com.cn/b.c/x");
    auto usual = locate("s3://b", {{"AWS_ENDPOINT_URL", "https://localhost:443"}});
    assert_string_equal(usual.object_url("x").c_str(), "https://localhost/b/x");
    auto own = locate("s3://b/p", {{"AWS_ENDPOINT_URL", "http://[::1]:9/"}});
    assert_string_equal(
        own.list_url("log/", "a=").c_str(),
        "http://[::1]:9/b?continuation-token=a%3D&list-type=2&prefix=p%2Flog%2F");
}

// The values are those of the example "List Objects" in Amazon's guide to signatures.
static void the_signature_is_that_of_amazon(void **)
{
    auto at =
        locate("s3://b",
               {{"AWS_REGION", "us-east-1"},
                {"AWS_SECRET_ACCESS_KEY", "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"}});
    const char *url = "https://examplebucket.s3.amazonaws.com/?max-keys=2&prefix=J";
    auto headers = cli::archive::s3::signed_headers({"GET", url, {}}, at, 1369353600);
    assert_string_equal(
        headers["authorization"].c_str(),
        "AWS4-HMAC-SHA256 Credential=id/20130524/us-east-1/s3/aws4_request, "
        "SignedHeaders=host;x-amz-content-sha256;x-amz-date, "
        "Signature=34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7");
}

static void wrong_settings_of_s3(void **)
{
    for (const char *url : {"s3://", "s3:///p", "s3://../p", "s3://id:key@b", "s3://b//p",
                            "s3://b/..", "s3://b/p?region=x", "s3://b/p\r"}) {
        assert_int_equal(exit_of([&] { locate(url, {}); }), cli::exit_usage);
    }
    const Variables::value_type wrong[] = {
        {"AWS_REGION", ""},
        {"AWS_REGION", "x/y"},
        {"AWS_ACCESS_KEY_ID", ""},
        {"AWS_SECRET_ACCESS_KEY", ""},
        {"AWS_SESSION_TOKEN", "a\r\n"},
        {"AWS_ENDPOINT_URL", "localhost:9"},
        {"AWS_ENDPOINT_URL", "http://"},
        {"AWS_ENDPOINT_URL", "http://id:key@localhost"},
    };
    for (const auto &one : wrong) {
        assert_int_equal(exit_of([&] { locate("s3://b", {one}); }), cli::exit_usage);
    }
}

int main()
{
    const CMUnitTest tests[] = {
        cmocka_unit_test(a_folder_keeps_objects),
        cmocka_unit_test(a_list_is_in_the_order_of_bytes),
        cmocka_unit_test(old_drafts_are_removed_and_none_is_listed),
        cmocka_unit_test(a_broken_folder_gives_errors),
        cmocka_unit_test(a_folder_that_is_gone_is_not_replaced),
        cmocka_unit_test(of_two_clusters_that_begin_at_once_one_is_refused),
        cmocka_unit_test(threads_share_a_folder),
        cmocka_unit_test(a_mistyped_url_is_no_folder),
        cmocka_unit_test(addresses_of_s3),
        cmocka_unit_test(the_signature_is_that_of_amazon),
        cmocka_unit_test(wrong_settings_of_s3),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
