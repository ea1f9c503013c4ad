#include "gateway/probes.hpp"

#include "gateway/http/json_writer.hpp"

#include <algorithm>

namespace gateway::probes
{
namespace
{

const debros_msec probe_timeout_ms = 3000;

void reply_text(Exchange &exchange, unsigned status, std::string text)
{
    exchange.reply({status, "text/plain; charset=utf-8", std::move(text)});
}

// Both probes pass through the thread of the node, so they fail if it hangs.
void probe(Exchange &exchange, bool needs_leader)
{
    debros_net req{};
    req.base.timeout = probe_timeout_ms;
    auto tell = [&exchange, needs_leader](const debros_net &done, const Error &error) {
        // The lines are those of rqlite.
        if (error) {
            reply_text(exchange, 503, "[-]node does not answer\n");
        } else if (!needs_leader) {
            reply_text(exchange, 200, "[+]node ok\n");
        } else if (!is_ready(*done.status)) {
            reply_text(exchange, 503, "[+]node ok\n[+]leader does not exist\n");
        } else {
            reply_text(exchange, 200, "[+]node ok\n[+]leader ok\n[+]store ok\n");
        }
    };
    exchange.call_with(exchange.context().node, debros_status_get, req, tell);
}

std::string http_metrics(const Context &context)
{
    const Counts &counts = context.counts;
    std::string text = "# HELP debros_http_requests_total Answers of the HTTP server.\n"
                       "# TYPE debros_http_requests_total counter\n";
    for (const auto &[labels, count] : counts.requests) {
        text.append("debros_http_requests_total{route=\"").append(labels.first);
        text.append("\",code=\"").append(std::to_string(labels.second));
        text.append("\"} ").append(std::to_string(count)).append("\n");
    }
    text += "# HELP debros_http_connections Open HTTP connections.\n"
            "# TYPE debros_http_connections gauge\n"
            "debros_http_connections ";
    text += std::to_string(counts.connections);
    text +=
        "\n# HELP debros_http_memory_bytes Memory of large HTTP requests and answers.\n"
        "# TYPE debros_http_memory_bytes gauge\n"
        "debros_http_memory_bytes ";
    text += std::to_string(context.memory.used());
    text += "\n# HELP debros_http_refused_connections_total Connections above "
            "http.max_connections.\n"
            "# TYPE debros_http_refused_connections_total counter\n"
            "debros_http_refused_connections_total ";
    return text += std::to_string(counts.refused_connections) + "\n";
}

void metrics(Exchange &exchange)
{
    auto tell = [&exchange](const debros_metrics &done, const Error &error) {
        if (error) {
            throw Refusal(error);
        }
        exchange.reply_as_member({200, "text/plain; version=0.0.4; charset=utf-8",
                                  done.text + http_metrics(exchange.context())});
    };
    exchange.call(debros_metrics_get, debros_metrics{}, tell);
}

void whoami(Exchange &exchange)
{
    auto tell = [&exchange](const debros_ns &done, const Error &error) {
        if (error) {
            throw Refusal(error);
        }
        std::string body;
        JsonWriter json(body);
        json.begin_object().key("peer").text(exchange.caller()->peer());
        json.key("grants").begin_array();
        for (std::size_t i = 0; i < done.info->n_grants; i++) {
            const debros_grant &grant = done.info->grants[i];
            json.begin_object().key("ns").text(grant.ns).key("peer").text(grant.peer);
            json.key("roles").text(grant.roles).key("since").integer(grant.since);
            json.key("by").text(grant.by).key("note").text(grant.note);
            json.key("expires").integer(grant.expires).end_object();
        }
        json.end_array().end_object();
        exchange.reply_json(body + "\n");
    };
    exchange.call(debros_whoami, debros_ns{}, tell);
}

} // namespace

bool is_ready(const debros_status &status)
{
    return status.leader[0] != '\0' ||
           std::any_of(status.replicas, status.replicas + status.n_replicas,
                       [](const auto &replica) { return replica.leader[0] != '\0'; });
}

void add_routes(Router &router, Context &)
{
    auto livez = [](Exchange &exchange) { probe(exchange, false); };
    auto readyz = [](Exchange &exchange) {
        if (exchange.context().is_draining) {
            reply_text(exchange, 503, "[-]node stops\n");
            return;
        }
        probe(exchange, !exchange.target().parameter("noleader"));
    };
    router.add({"GET", "/livez", livez, false});
    router.add({"GET", "/readyz", readyz, false});
    router.add_about_cluster({"GET", "/metrics", metrics});
    router.add_about_cluster({"GET", "/whoami", whoami});
}

} // namespace gateway::probes
