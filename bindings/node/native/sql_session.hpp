// The session of cpp/session/ for SWIG. lib/drivers/session.js makes its calls.
#pragma once
#include "session/session.hpp"

#include <string>
#include <utility>
#include <vector>

#include "from_js.hpp"
#include "to_js.hpp"

namespace debros_js
{

// One statement runs at a time. Most methods return the next step: see to_array().
class Session
{
  public:
    // Takes the settings and the counters of `shared`.
    void follow(const Session &shared)
    {
        first_ = shared.session_.state();
        first_.counters.mixes_ids |= shared.inserts_.n_running > 0;
        first_.counters.mixes_changes |= shared.writes_.n_running > 0;
        inserts_.n_ended = shared.inserts_.n_ended;
        writes_.n_ended = shared.writes_.n_ended;
        session_ = session::Session(options(), first_);
    }
    // A write outside a transaction begins. It counts as running until publish().
    void announce(Session &shared)
    {
        inserts_.announce(shared.inserts_);
        writes_.announce(shared.writes_);
    }
    // Gives `shared` what has changed since follow(). Others may have changed the rest.
    void publish(Session &shared)
    {
        const session::State &own = session_.state();
        session::State state = shared.session_.state();
        unsigned changed = own.settings ^ first_.settings;
        state.settings = (state.settings & ~changed) | (own.settings & changed);
        if (own.keeps_child_rows != first_.keeps_child_rows) {
            state.keeps_child_rows = own.keeps_child_rows;
        }
        if (own.lost_tables != first_.lost_tables) {
            state.lost_tables = own.lost_tables;
        }
        if (inserts_.has_any) {
            state.counters.last_insert_id = own.counters.last_insert_id;
            state.counters.knows_id = own.counters.knows_id;
            state.counters.mixes_ids =
                inserts_.end(shared.inserts_) || own.counters.mixes_ids;
        }
        if (writes_.has_any) {
            state.counters.changes = own.counters.changes;
            state.counters.mixes_changes =
                writes_.end(shared.writes_) || own.counters.mixes_changes;
            state.counters.knows_total &= own.counters.knows_total;
            state.counters.total_changes +=
                own.counters.total_changes - first_.counters.total_changes;
        }
        shared.session_ = session::Session(options(), state);
        first_ = own;
    }
    bool in_transaction() const
    {
        return session_.in_transaction();
    }

    Napi::Value run(const std::string &sql, std::uint32_t flags, napi_env env)
    {
        return to_array(session_.run(session::parse(sql), flags), env);
    }
    Napi::Value run_together(Napi::Value all, napi_env env)
    {
        std::vector<session::SharedText> texts;
        bool has_begin = false;
        for (const std::string &sql : js::to_texts(all, js::Use::content)) {
            texts.push_back(session::parse(sql));
            has_begin |= texts.back()->kind == session::Kind::begin;
        }
        return to_array(has_begin ? session_.run_script(std::move(texts))
                                  : session_.run_together(std::move(texts)),
                        env);
    }
    Napi::Value begin(napi_env env)
    {
        return to_array(session_.begin(0), env);
    }
    Napi::Value commit(napi_env env)
    {
        return to_array(session_.commit(), env);
    }
    Napi::Value roll_back(napi_env env)
    {
        return to_array(session_.roll_back(), env);
    }

    // Of the running call.
    void set_counters(std::uint32_t flags, std::int64_t id, std::int64_t changes,
                      std::int64_t total_changes)
    {
        step_.counters = std::make_shared<debros_counters>(
            debros_counters{flags, id, changes, total_changes});
    }
    // `changes` has the last id and the number of rows of each result.
    Napi::Value succeed(Napi::Value changes, napi_env env)
    {
        session::Reply reply;
        auto all = changes.As<Napi::Array>();
        for (std::uint32_t i = 0; i + 1 < all.Length(); i += 2) {
            reply.changes.push_back({js::to_int64(all[i]), js::to_int64(all[i + 1])});
        }
        return to_array(session_.next(step_, reply), env);
    }
    Napi::Value fail(int status, int reason, const std::string &message,
                     std::uint32_t statement, bool is_open, napi_env env)
    {
        session::Reply reply{{status, reason, message}, statement, is_open, {}};
        return to_array(session_.next(step_, reply), env);
    }

  private:
    // Finds out whether the writes of several sessions overlap.
    struct Writes {
        bool has_any = false;
        std::uint64_t n_running = 0;
        std::uint64_t n_ended = 0; // sessions, as far as this one knows

        void announce(Writes &shared)
        {
            n_running += has_any ? 1 : 0;
            shared.n_running += has_any ? 1 : 0;
        }
        // True: another session has ended meanwhile.
        bool end(Writes &shared)
        {
            bool overlaps = n_ended != shared.n_ended;
            shared.n_running -= n_running;
            *this = {false, 0, ++shared.n_ended};
            return overlaps;
        }
    };

    static session::Options options()
    {
        session::Options options;
        options.switches_keys_inside = true;
        options.savepoint_takes_lease = true;
        return options;
    }

    // A call is [action, rolls back, flags, before, texts, wants counters]; an unchanged
    // text is missing.
    // The end is [0, rolls back, own error, column, value].
    Napi::Value to_array(session::Step step, Napi::Env env)
    {
        step_ = std::move(step);
        Napi::Array array = Napi::Array::New(env, 6);
        array[0U] = static_cast<int>(step_.action);
        array[1U] = step_.rolls_back;
        if (step_.action != session::Action::done) {
            Napi::Array texts = Napi::Array::New(env, step_.texts.size());
            for (std::uint32_t i = 0; i < step_.texts.size(); i++) {
                inserts_.has_any |= step_.texts[i]->may_insert();
                writes_.has_any |=
                    step_.texts[i]->changes_rows() || step_.texts[i]->drops_table;
                if (&step_.sql(i) != &step_.texts[i]->sql) {
                    texts[i] = step_.sql(i);
                }
            }
            array[2U] = step_.flags;
            array[3U] = js::to_js(env, step_.before);
            array[4U] = texts;
            array[5U] = step_.counters != nullptr;
        } else if (step_.is_own_error) {
            Napi::Array error = Napi::Array::New(env, 4);
            error[0U] = step_.error.code;
            error[1U] = step_.error.message;
            error[2U] = step_.failed;
            error[3U] = step_.error.reason;
            array[2U] = error;
        } else if (step_.column != nullptr) {
            array[3U] = step_.column;
            array[4U] = step_.value;
        }
        return array;
    }

    session::Session session_{options()};
    session::State first_;
    session::Step step_;
    Writes inserts_;
    Writes writes_;
};

} // namespace debros_js
