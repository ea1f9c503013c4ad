#include "gateway/admin/lists.hpp"

#include "gateway/admin/answers.hpp"

#include <memory>
#include <set>

namespace gateway::admin
{
namespace
{

constexpr debros_msec leader_patience_ms = 1000;
constexpr debros_msec survey_patience_ms = 3000; // members get half of it
constexpr unsigned unavailable = 503;

// An answer whose rows have ids of members. It ends with their names.
struct NamedList {
    std::string body;
    JsonWriter json{body};
    std::set<std::string> ids;
};

void add_name(NamedList &list, const char *id, const char *name)
{
    if (name[0] != '\0' && list.ids.erase(id) > 0) {
        list.json.key(id).text(name);
    }
}

void reply_named(Exchange &exchange, NamedList &list)
{
    list.json.end_object().end_object();
    exchange.reply_json(std::move(list.body));
}

// It needs no leader, and knows removed members.
void name_by_survey(Exchange &exchange, const std::shared_ptr<NamedList> &list)
{
    debros_cluster req{};
    req.base.timeout = leader_patience_ms;
    exchange.call<debros_cluster>(
        debros_cluster_survey, req,
        [&exchange, list](const debros_cluster &result, const Error &error) {
            for (std::size_t i = 0; !error && i < result.survey->n_members; i++) {
                const debros_survey_member &member = result.survey->members[i];
                add_name(*list, member.id, member.name);
            }
            reply_named(exchange, *list);
        });
}

// The list does not fail for its names: a key may lack the right to see them.
void reply_with_names(Exchange &exchange, const std::shared_ptr<NamedList> &list)
{
    list->json.key("names").begin_object();
    if (list->ids.empty()) {
        reply_named(exchange, *list);
        return;
    }
    debros_cluster req{};
    req.base.timeout = leader_patience_ms;
    exchange.call<debros_cluster>(
        debros_cluster_members, req,
        [&exchange, list](const debros_cluster &result, const Error &error) {
            for (std::size_t i = 0; !error && i < result.n_members; i++) {
                const debros_member &member = result.members[i];
                add_name(*list, member.id, debros_member_name(&member));
            }
            list->ids.empty() || error.code == DEBROS_EACCES
                ? reply_named(exchange, *list)
                : name_by_survey(exchange, list);
        });
}

void reply_members(Exchange &exchange, const debros_cluster &result)
{
    std::string body;
    JsonWriter json(body);
    write_members(json.begin_object(), result);
    json.end_object();
    exchange.reply_json(std::move(body));
}

void reply_groups(Exchange &exchange, const debros_ns &result)
{
    auto list = std::make_shared<NamedList>();
    write_groups(list->json.begin_object(), result);
    for (std::size_t i = 0; i < result.info->n_groups; i++) {
        const debros_group &group = result.info->groups[i];
        for (std::size_t k = 0; k < group.n_replicas; k++) {
            list->ids.emplace(group.replicas[k].peer);
        }
    }
    reply_with_names(exchange, list);
}

void reply_last_known(Exchange &exchange, const Error &error,
                      const debros_cluster &result)
{
    Answer answer = answer_of(Refusal(error));
    answer.body.clear();
    JsonWriter json(answer.body);
    json.begin_object().key("error").text(debros_err_name(error.code));
    json.key("reason").integer(error.reason).key("message").text(error.message);
    write_survey(json, result);
    json.end_object();
    exchange.reply(std::move(answer));
}

// `ask_leader` is for an election, or a slow leader. NULL: that has failed already.
void fall_back(Exchange &exchange, const Error &cause, void (*ask_leader)(Exchange &))
{
    if (http_status(cause) != unavailable) {
        throw Refusal(cause);
    }
    debros_cluster req{};
    req.base.timeout = survey_patience_ms;
    exchange.call<debros_cluster>(
        debros_cluster_survey, req,
        [&exchange, cause, ask_leader](const debros_cluster &result, const Error &error) {
            const debros_survey_group *first = error ? nullptr : result.survey->groups;
            if (ask_leader != nullptr &&
                (first == nullptr || first->voters_up > first->voters / 2)) {
                ask_leader(exchange);
            } else if (error) {
                throw Refusal(cause);
            } else {
                reply_last_known(exchange, cause, result);
            }
        });
}

template <typename Req, auto submit, auto reply> void ask_for_list(Exchange &exchange)
{
    exchange.call<Req>(submit, Req{}, [&exchange](const Req &result, const Error &error) {
        error ? fall_back(exchange, error, nullptr) : reply(exchange, result);
    });
}

} // namespace

void get_members(Exchange &exchange)
{
    debros_cluster req{};
    req.base.timeout = leader_patience_ms;
    exchange.call<debros_cluster>(
        debros_cluster_members, req,
        [&exchange](const debros_cluster &result, const Error &error) {
            auto *ask =
                ask_for_list<debros_cluster, debros_cluster_members, reply_members>;
            error ? fall_back(exchange, error, ask) : reply_members(exchange, result);
        });
}

// It waits for a majority, as each read does.
void get_groups(Exchange &exchange)
{
    ask_for_list<debros_ns, debros_group_list, reply_groups>(exchange);
}

void list_requests(Exchange &exchange, decltype(debros_requests_list) *submit,
                   const debros_requests &req)
{
    exchange.call<debros_requests>(
        submit, req, [&exchange](const debros_requests &result, const Error &error) {
            if (error) {
                throw Refusal(error);
            }
            auto list = std::make_shared<NamedList>();
            write_requests(list->json.begin_object(), result);
            for (std::size_t i = 0; i < result.n_requests; i++) {
                list->ids.emplace(result.requests[i].member);
            }
            reply_with_names(exchange, list);
        });
}

} // namespace gateway::admin
