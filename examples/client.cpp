// A client of a running cluster: it stores nothing itself.
//
//     client KEY_FILE ADDRESS
#include <debros/debros.hpp>

#include <iostream>

int main(int argc, char **argv)
{
    if (argc != 3) {
        std::cerr << "usage: client KEY_FILE ADDRESS\n";
        return 2;
    }
    debros::Config config;
    config.client = true;
    config.identity_path = argv[1];
    config.bootstrap = {argv[2]};
    try {
        debros::Node node(config);
        node.start().get();

        auto sql = node.sql();
        sql.exec("CREATE TABLE IF NOT EXISTS library(title TEXT)").get();
        sql.exec("INSERT INTO library VALUES (?)", "Solaris").get();
        for (auto row : sql.query("SELECT count(*) AS books FROM library").get()) {
            std::cout << row["books"].as<std::int64_t>() << " books\n";
        }

        node.ns("default").kv().put("greeting", "hello").get();
        std::cout << node.ns("default").kv().get("greeting").get().value << "\n";
    } catch (const std::exception &error) {
        std::cerr << "client: " << error.what() << "\n";
        return 1;
    }
    return 0;
}
