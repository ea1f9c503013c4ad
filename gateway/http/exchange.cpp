#include "gateway/http/exchange.hpp"

#include "gateway/http/json_writer.hpp"
#include "gateway/http/limits.hpp"
#include "gateway/http/router.hpp"

#include <algorithm>
#include <new>

namespace gateway
{

Answer answer_of(const Refusal &refusal, const char *code)
{
    const Error &error = refusal.error();
    std::string message = error.message;
    std::replace(message.begin(), message.end(), '\0', '?');
    debros_hide_secrets(message.data());

    Answer answer;
    answer.status = refusal.status();
    JsonWriter json(answer.body);
    std::string name = debros_err_name(error.code);
    json.begin_object().key("error");
    if (code != nullptr) {
        json.text(name + ": " + message.data()).key("code").text(code);
    } else {
        json.text(name);
    }
    json.key("reason").integer(error.reason);
    json.key("message").text(message.data()).end_object();
    answer.body += '\n';
    if (answer.status == 401) { // never Basic: a browser would keep the password
        answer.headers.emplace_back("WWW-Authenticate", "Bearer");
    }
    return answer;
}

void Exchange::reply_json(std::string body)
{
    Answer answer;
    answer.body = std::move(body);
    reply(std::move(answer));
}

void Exchange::reply_as_member(Answer answer)
{
    answer.headers.emplace_back("Debros-Member", debros_node_peer_id(context_.node));
    reply(std::move(answer));
}

void Exchange::refuse(const Refusal &refusal)
{
    bool has_own_form = route_ != nullptr && route_->refusal_answer != nullptr;
    reply(has_own_form ? route_->refusal_answer(*this, refusal) : answer_of(refusal));
}

void Exchange::guard(const std::function<void()> &work)
{
    try {
        work();
    } catch (const Refusal &refusal) {
        refuse(refusal);
    } catch (const std::bad_alloc &) {
        refuse(failure_of(method_,
                          {DEBROS_ENOMEM, 0, "the node has no memory for this request"}));
    } catch (const std::exception &exception) {
        context_.log(DEBROS_LOG_ERROR, exception.what());
        refuse(Refusal(DEBROS_EINTERNAL, exception.what()));
    }
}

const SharedAccount &Exchange::account() const
{
    if (!account_) {
        char payer[64] = "";
        if (caller_) {
            debros_node_payer(caller_->node(), ns_.c_str(), payer);
        }
        account_ = std::make_shared<Account>(
            Account{context_.memory, payer, caller_ ? caller_->peer() : "", {}});
    }
    return account_;
}

void Exchange::compute_apart(std::size_t bytes, Task work, Task done)
{
    auto work_if_wanted = [this, work = std::move(work)] {
        if (!is_gone()) {
            work();
        }
    };
    auto go_on = [self = shared_from_this(),
                  done = std::move(done)](const std::exception_ptr &failure) {
        if (!self->is_gone()) {
            self->guard([&] { failure ? std::rethrow_exception(failure) : done(); });
        }
    };
    (bytes > max_medium_text_bytes ? context_.long_texts : context_.medium_texts)
        .run(std::move(work_if_wanted), std::move(go_on), account()->payer);
}

void Exchange::on_disk(Task work, Worker::Done done)
{
    context_.disk.run(std::move(work),
                      [self = shared_from_this(),
                       done = std::move(done)](const std::exception_ptr &failure) {
                          self->guard([&] { done(failure); });
                      });
}

void Exchange::abandon()
{
    is_gone_ = true;
    for (Call *running : calls_) {
        if (running != nullptr) {
            running->cancel();
        }
    }
}

Error Exchange::hold_answer(Share &share, std::size_t answer_bytes) const
{
    if (answer_bytes > max_answer_bytes) {
        return {DEBROS_ELIMIT, DEBROS_REASON_RESULT_TOO_LARGE,
                "the answer would have more than " +
                    std::to_string(max_answer_bytes >> 20U) +
                    " MiB: ask for less in one request"};
    }
    int err = caller_ ? share.resize(account(), answer_bytes) : 0;
    if (err == DEBROS_ELIMIT) {
        return {DEBROS_ELIMIT, DEBROS_REASON_RESULT_TOO_LARGE,
                "the request and its answer need too much memory: divide the request"};
    }
    if (err != 0) {
        return {DEBROS_EBUSY, DEBROS_REASON_RESULT_TOO_LARGE,
                "the node has no memory for another large answer, because other requests "
                "and unread answers use it"};
    }
    return {};
}

std::size_t Exchange::free_slot()
{
    auto slot = static_cast<std::size_t>(
        std::find(calls_.begin(), calls_.end(), nullptr) - calls_.begin());
    calls_.resize(std::max(calls_.size(), slot + 1));
    return slot;
}

} // namespace gateway
