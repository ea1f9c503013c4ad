#include "gateway/console/routes.hpp"

#include "gateway/console/files.hpp"

#include <algorithm>

namespace gateway::console
{
namespace
{

// With Trusted Types, a browser refuses to make markup of a string.
constexpr const char *content_policy =
    "default-src 'self'; base-uri 'none'; form-action 'none'; object-src 'none'; "
    "frame-ancestors 'none'; require-trusted-types-for 'script'";

// A proxy can send a list of tags, or make a tag weak.
bool has_current_copy(const Exchange &exchange, const File &file)
{
    std::string_view tags = exchange.header("If-None-Match").value_or("");
    return tags == "*" || tags.find(file.etag) != std::string_view::npos;
}

void get_file(Exchange &exchange)
{
    std::string_view name = exchange.rest();
    name = name.empty() ? "index.html" : name;
    const File *end = files + n_files;
    const File *file =
        std::find_if(files, end, [&](const File &each) { return each.name == name; });
    if (file == end) {
        throw Refusal(DEBROS_ENOTFOUND,
                      "the console has no file " + in_quotes(name) + ": open /console/");
    }
    Answer answer;
    answer.type = file->type;
    answer.headers = {{"ETag", file->etag},
                      {"Cache-Control", "no-cache"},
                      {"Content-Security-Policy", content_policy},
                      {"Referrer-Policy", "no-referrer"}};
    if (has_current_copy(exchange, *file)) {
        answer.status = 304;
    } else {
        answer.body = file->content;
    }
    exchange.reply(std::move(answer));
}

// The place is relative, so that it keeps the prefix of a proxy.
void redirect(Exchange &exchange)
{
    const Target &target = exchange.target();
    bool is_namespace_root = !target.ns.empty() && target.path == "/";
    Answer answer;
    answer.status = 302;
    answer.headers = {{"Location", is_namespace_root ? "../../console/" : "console/"}};
    exchange.reply(std::move(answer));
}

} // namespace

void add_routes(Router &router, Context & /*context*/)
{
    router.add({"GET", "/console/{file}", get_file, false, nullptr});
    router.add({"GET", "/console", redirect, false, nullptr});
    router.add({"GET", "/", redirect, false, nullptr});
}

} // namespace gateway::console
