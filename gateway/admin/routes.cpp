#include "gateway/admin/routes.hpp"

#include "gateway/admin/answers.hpp"
#include "gateway/admin/bodies.hpp"
#include "gateway/admin/lists.hpp"
#include "gateway/http/parameters.hpp"

namespace gateway::admin
{
namespace
{

template <typename Req> struct Reply {
    unsigned status;
    void (*write)(JsonWriter &, const Req &); // NULL: no body
};

// `input` owns the texts of `req` that are not in the exchange.
template <typename Req>
void ask(Exchange &exchange, int (*submit)(debros_node *, Req *, void (*)(Req *, int)),
         const Req &req, Reply<Req> reply, std::shared_ptr<const void> input = nullptr)
{
    exchange.call<Req>(submit, req,
                       [&exchange, reply, input = std::move(input)](const Req &result,
                                                                    const Error &error) {
                           if (error) {
                               throw failure_of(exchange.method(), error);
                           }
                           Answer answer;
                           answer.status = reply.status;
                           if (reply.write != nullptr) {
                               JsonWriter json(answer.body);
                               reply.write(json.begin_object(), result);
                               json.end_object();
                           }
                           exchange.reply_as_member(std::move(answer));
                       });
}

// It points into the exchange. NULL if the query does not have it.
const char *text_parameter(const Exchange &exchange, std::string_view name)
{
    const char *text = parameter_text(exchange.target(), name);
    if (text != nullptr && *text == '\0') {
        throw Refusal(DEBROS_EINVAL, "the parameter " + in_quotes(name) + " is empty");
    }
    return text;
}

// The library also takes tokens and access codes, but a secret must not be in a URL.
void check_peer(const Exchange &exchange, const char *peer)
{
    debros_node *handle = nullptr;
    int status = debros_node_as(exchange.context().node, peer, &handle);
    debros_node_destroy(handle);
    if (status == DEBROS_EINVAL) {
        throw Refusal(status, "'peer' must be a peer id, as in the list of the grants, "
                              "and not " +
                                  in_quotes(peer));
    }
}

void get_status(Exchange &exchange)
{
    ask(exchange, debros_status_get, debros_net{}, {200, write_status});
}

void get_health(Exchange &exchange)
{
    ask(exchange, debros_health_get, debros_net{}, {200, write_health});
}

void get_survey(Exchange &exchange)
{
    ask(exchange, debros_cluster_survey, debros_cluster{}, {200, write_survey});
}

void get_namespaces(Exchange &exchange)
{
    ask(exchange, debros_ns_list, debros_net{}, {200, write_namespaces});
}

void create_in_group(Exchange &exchange, const std::shared_ptr<NewNamespace> &request)
{
    debros_ns req{};
    req.ns = request->name.c_str();
    req.group = request->group;
    req.partitions = request->partitions;
    auto write = [](JsonWriter &json, const debros_ns &done) {
        json.key("name").text(done.ns).key("group").natural(done.info->group);
    };
    ask(exchange, debros_ns_create_in, req, {201, write}, request);
}

void post_namespace(Exchange &exchange)
{
    auto request = std::make_shared<NewNamespace>(decode_namespace(exchange.body()));
    if (request->group != DEBROS_ANY_GROUP || request->partitions != 0) {
        create_in_group(exchange, request);
        return;
    }
    debros_net req{};
    req.target = request->name.c_str();
    auto write = [](JsonWriter &json, const debros_net &done) {
        json.key("name").text(done.target);
    };
    ask(exchange, debros_ns_create, req, {201, write}, request);
}

void get_namespace(Exchange &exchange)
{
    debros_ns req{};
    req.ns = exchange.ns().c_str();
    ask(exchange, debros_ns_show, req, {200, write_namespace});
}

void get_schema(Exchange &exchange)
{
    debros_sql req{};
    req.ns = exchange.ns().c_str();
    ask(exchange, debros_sql_schema, req, {200, write_schema});
}

void get_topics(Exchange &exchange)
{
    debros_pubsub req{};
    req.ns = exchange.ns().c_str();
    ask(exchange, debros_topics, req, {200, write_topics});
}

void get_streams(Exchange &exchange)
{
    refuse_nul(exchange.rest(), "the name of a stream");
    bool is_list = exchange.rest().empty();
    debros_stream_setup req{};
    req.ns = exchange.ns().c_str();
    req.action = is_list ? DEBROS_STREAM_LIST : DEBROS_STREAM_SHOW;
    req.stream = exchange.rest().c_str();
    ask(exchange, debros_stream_admin, req,
        {200, is_list ? write_streams : write_stream});
}

void get_grants(Exchange &exchange)
{
    allow_parameters(exchange.target(), {"peer"});
    debros_ns req{};
    req.peer = text_parameter(exchange, "peer");
    if (req.peer != nullptr) {
        check_peer(exchange, req.peer);
    }
    ask(exchange, debros_ns_grants, req, {200, write_grants});
}

debros_ns request_of(const Grant &grant)
{
    debros_ns req{};
    req.ns = grant.ns.c_str();
    req.peer = grant.peer.empty() ? nullptr : grant.peer.c_str();
    req.roles = grant.roles.c_str();
    req.note = grant.note.c_str();
    req.ttl_s = grant.ttl_s;
    return req;
}

void post_grant(Exchange &exchange)
{
    auto grant = std::make_shared<Grant>(decode_grant(exchange.body()));
    check_peer(exchange, grant->peer.c_str());
    ask(exchange, grant->ttl_s != 0 ? debros_ns_grant_for : debros_ns_grant,
        request_of(*grant), {204, nullptr}, grant);
}

void delete_grant(Exchange &exchange)
{
    allow_parameters(exchange.target(), {"ns", "peer"});
    debros_ns req{};
    req.ns = text_parameter(exchange, "ns");
    req.peer = text_parameter(exchange, "peer");
    if (req.ns == nullptr || req.peer == nullptr) {
        throw Refusal(DEBROS_EINVAL, "the parameter " +
                                         in_quotes(req.ns == nullptr ? "ns" : "peer") +
                                         " is missing: use ?ns=NAME&peer=PEER_ID");
    }
    check_peer(exchange, req.peer);
    ask(exchange, debros_ns_revoke, req, {204, nullptr});
}

void post_token(Exchange &exchange)
{
    auto grant = std::make_shared<Grant>(decode_token(exchange.body()));
    ask(exchange, debros_ns_token, request_of(*grant), {201, write_token}, grant);
}

// Only /ns/NAME/ in the path leaves out the other namespaces.
debros_requests listing_of(const Exchange &exchange)
{
    debros_requests req{};
    req.ns = exchange.target().ns.empty() ? nullptr : exchange.ns().c_str();
    return req;
}

void get_requests(Exchange &exchange)
{
    list_requests(exchange, debros_requests_list, listing_of(exchange));
}

void get_slow_requests(Exchange &exchange)
{
    list_requests(exchange, debros_requests_slow, listing_of(exchange));
}

void delete_request(Exchange &exchange)
{
    refuse_nul(exchange.rest(), "the id of a request");
    debros_requests req{};
    req.id = exchange.rest().c_str();
    ask(exchange, debros_requests_cancel, req, {204, nullptr});
}

} // namespace

void add_routes(Router &router, Context & /*context*/)
{
    auto add = [&](std::string_view method, std::string_view path,
                   std::function<void(Exchange &)> handle) {
        router.add_about_cluster({method, path, std::move(handle)});
    };
    auto without_query = [](void (*handle)(Exchange &)) {
        return [handle](Exchange &exchange) {
            allow_parameters(exchange.target(), {});
            handle(exchange);
        };
    };
    add("GET", "/admin/status", without_query(get_status));
    add("GET", "/admin/health", without_query(get_health));
    add("GET", "/admin/members", without_query(get_members));
    add("GET", "/admin/groups", without_query(get_groups));
    add("GET", "/admin/survey", without_query(get_survey));
    add("GET", "/admin/namespaces", without_query(get_namespaces));
    add("POST", "/admin/namespaces", without_query(post_namespace));
    router.add({"GET", "/admin/namespace", without_query(get_namespace)});
    router.add({"GET", "/admin/schema", without_query(get_schema)});
    router.add({"GET", "/admin/topics", without_query(get_topics)});
    router.add({"GET", "/admin/streams", without_query(get_streams)});
    router.add({"GET", "/admin/streams/{stream}", without_query(get_streams)});
    add("GET", "/admin/grants", get_grants);
    add("POST", "/admin/grants", without_query(post_grant));
    add("DELETE", "/admin/grants", delete_grant);
    add("POST", "/admin/tokens", without_query(post_token));
    add("GET", "/admin/requests", without_query(get_requests));
    add("GET", "/admin/requests/slow", without_query(get_slow_requests));
    add("DELETE", "/admin/requests/{id}", without_query(delete_request));
}

} // namespace gateway::admin
