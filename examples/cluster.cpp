// Three members of one cluster inside one program. Run it again with the same folder:
// the members find each other, and still have their data.
//
//     cluster FOLDER
#include <debros/debros.hpp>

#include <filesystem>
#include <iostream>

namespace
{

using namespace std::chrono_literals;

constexpr unsigned member_count = 3;

// At its first start, a member creates the cluster or joins that of `first`.
debros::Node start_member(const std::filesystem::path &folder, debros::Node *first)
{
    debros::Config config;
    const auto path = folder.u8string(); // on Windows, string() is not UTF-8
    config.data_dir.assign(path.begin(), path.end());
    config.listen = {"/ip4/127.0.0.1/tcp/0"}; // later starts take the same port again
    if (!std::filesystem::exists(folder / "cluster.json")) {
        if (first == nullptr) {
            debros::init(config);
        } else {
            config.invite = first->invite().get();
        }
    }
    debros::Node node(config);
    node.start().get();
    return node;
}

// A new member votes when it has caught up. Only then may another one fail.
void wait_for_voters(debros::Node &node)
{
    auto end = std::chrono::steady_clock::now() + 30s;
    while (node.status().get().voters < member_count) {
        if (std::chrono::steady_clock::now() > end) {
            throw std::runtime_error("after 30 s, not all members vote");
        }
        std::this_thread::sleep_for(20ms);
    }
}

void run(const std::filesystem::path &folder)
{
    // Start all members before the first request, because it needs a majority.
    std::filesystem::create_directories(folder);
    debros::Node one = start_member(folder / "one", nullptr);
    debros::Node two = start_member(folder / "two", &one);
    debros::Node three = start_member(folder / "three", &one);
    wait_for_voters(two);
    wait_for_voters(three);

    one.sql().exec("CREATE TABLE IF NOT EXISTS visit(member TEXT)").get();
    one.sql().exec("INSERT INTO visit VALUES (?)", "one").get();

    one.stop().get(); // the other two go on
    two.sql().exec("INSERT INTO visit VALUES (?)", "two").get();
    auto row = three.sql().query("SELECT count(*) AS visits FROM visit").get()[0];
    std::cout << row["visits"].as<std::int64_t>() << " visits\n";
}

} // namespace

int main(int argc, char **argv)
{
    if (argc != 2) {
        std::cerr << "usage: cluster FOLDER\n";
        return 2;
    }
    try {
        run(argv[1]);
    } catch (const std::exception &error) {
        std::cerr << "cluster: " << error.what() << "\n";
        return 1;
    }
    return 0;
}
