// Drives the session of the shell (session/session.hpp) with calls that block.
#pragma once
#include "options.hpp"
#include "session.hpp"
#include "session/session.hpp"

#include <debros/debros.hpp>

#include <memory>
#include <vector>

namespace cli
{

class SqlConnection
{
  public:
    SqlConnection(Session &client, const Options &options);

    session::Session &machine()
    {
        return machine_;
    }
    bool in_transaction() const
    {
        return machine_.in_transaction();
    }
    // Makes the calls of a step. Returns a result for each statement that has reached the
    // cluster or reads a setting. Throws debros::Error.
    std::vector<debros::Rows> drive(session::Step step);
    // Runs statements of any kind in few calls, until one fails.
    std::vector<debros::Rows> run_each(const std::vector<session::SharedText> &texts);

  private:
    std::vector<debros::Rows> call(const session::Step &step);
    void note_error(const session::Step &step, const debros::Error &error);

    Session &client_;
    const Options &options_;
    session::Session machine_;
    std::unique_ptr<debros::Tx> tx_;
};

} // namespace cli
