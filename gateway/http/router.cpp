#include "gateway/http/router.hpp"

#include <optional>

namespace gateway
{
namespace
{

// What {NAME} stands for, if the path matches.
std::optional<std::string_view> match_path(std::string_view pattern,
                                           std::string_view path)
{
    std::string_view fixed = pattern.substr(0, pattern.find('{'));
    if (path.substr(0, fixed.size()) != fixed) {
        return std::nullopt;
    }
    std::string_view rest = path.substr(fixed.size());
    if (fixed.size() < pattern.size()) {
        std::string_view end = pattern.substr(pattern.find('}') + 1);
        if (rest.size() < end.size() || rest.substr(rest.size() - end.size()) != end) {
            return std::nullopt;
        }
        return rest.substr(0, rest.size() - end.size());
    }
    return rest.empty() || rest == "/" ? std::optional(std::string_view()) : std::nullopt;
}

} // namespace

void Router::add(Route route)
{
    routes_.push_back(std::move(route));
}

void Router::add_about_cluster(Route route)
{
    route.is_about_cluster = true;
    add(std::move(route));
}

Router::Match Router::find(std::string_view method, std::string_view path) const
{
    std::string allowed;
    for (const Route &route : routes_) {
        std::optional<std::string_view> rest = match_path(route.path, path);
        if (rest && route.method == method) {
            return {&route, *rest, ""};
        }
        if (rest && allowed.find(route.method) == std::string::npos) {
            allowed.append(allowed.empty() ? "" : ", ").append(route.method);
        }
    }
    return {nullptr, "", allowed};
}

} // namespace gateway
