#include "gateway/http/json_reader.hpp"
#include "gateway/openapi.hpp"
#include "gateway/routes.hpp"

#include "cmocka.hpp"

#include <cctype>
#include <set>
#include <string>

static std::string route_line(std::string_view method, std::string_view path,
                              bool needs_token)
{
    std::string line;
    for (char c : method) {
        line += static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
    }
    return line.append(" ").append(path).append(needs_token ? "" : " without a token");
}

static std::set<std::string> described_routes()
{
    gateway::Json file = gateway::parse_json(gateway::openapi::text());
    json_t *paths = json_object_get(file.get(), "paths");
    std::set<std::string> lines;
    for (void *path = json_object_iter(paths); path != nullptr;
         path = json_object_iter_next(paths, path)) {
        json_t *methods = json_object_iter_value(path);
        for (void *method = json_object_iter(methods); method != nullptr;
             method = json_object_iter_next(methods, method)) {
            json_t *security =
                json_object_get(json_object_iter_value(method), "security");
            lines.insert(
                route_line(json_object_iter_key(method), json_object_iter_key(path),
                           security == nullptr || json_array_size(security) > 0));
        }
    }
    return lines;
}

static void the_openapi_file_has_the_routes_of_the_router(void **)
{
    gateway::Context context;
    gateway::Router router;
    gateway::add_routes(router, context);
    std::set<std::string> described = described_routes();
    std::string differences;
    for (const gateway::Route &route : router.routes()) {
        std::string line = route_line(route.method, route.path, route.needs_token);
        if (described.erase(line) == 0) {
            differences += "\ngateway/openapi.json lacks " + line;
        }
    }
    for (const std::string &line : described) {
        differences += "\nthe router lacks " + line;
    }
    assert_false(router.routes().empty());
    assert_string_equal(differences.c_str(), "");
}

int main()
{
    const CMUnitTest tests[] = {
        cmocka_unit_test(the_openapi_file_has_the_routes_of_the_router),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
