#include "gateway/admin/lists.hpp"

#include "gateway/admin/answers.hpp"

namespace gateway::admin
{
namespace
{

constexpr debros_msec leader_patience_ms = 1000;
constexpr debros_msec survey_patience_ms = 3000; // members get half of it
constexpr unsigned unavailable = 503;

template <typename Req>
void reply_list(Exchange &exchange, const Req &result,
                void (*write)(JsonWriter &, const Req &))
{
    std::string body;
    JsonWriter json(body);
    write(json.begin_object(), result);
    json.end_object();
    exchange.reply_json(std::move(body));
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

template <typename Req, auto submit, auto write> void ask_for_list(Exchange &exchange)
{
    exchange.call<Req>(submit, Req{}, [&exchange](const Req &result, const Error &error) {
        error ? fall_back(exchange, error, nullptr) : reply_list(exchange, result, write);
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
                ask_for_list<debros_cluster, debros_cluster_members, write_members>;
            error ? fall_back(exchange, error, ask)
                  : reply_list(exchange, result, write_members);
        });
}

// It waits for a majority, as each read does.
void get_groups(Exchange &exchange)
{
    ask_for_list<debros_ns, debros_group_list, write_groups>(exchange);
}

} // namespace gateway::admin
