// The transactions that wait for Python's running thread, greenlet or task:
// debros_tx_scope. A task inherits the scope of its creator, because gather() and
// wait_for() run their arguments in new tasks. The functions need the interpreter's lock.
#pragma once
#include "convert.hpp"

namespace binding::scope
{

// Once, when the module is loaded.
void load();
// Both return whether the caller has used `tx` before.
bool enter(debros_tx tx);
bool leave(debros_tx tx);
// For a call that is made now. `txs[0]` is 0 if it has no transaction.
debros_tx_scope current(bool blocks);

// The calls that this thread submits meanwhile have the scope.
class Applied
{
  public:
    explicit Applied(const debros_tx_scope &scope) : other_(scope)
    {
        debros_tx_scope_swap(&other_);
    }
    ~Applied()
    {
        debros_tx_scope_swap(&other_);
    }
    Applied(const Applied &) = delete;
    Applied &operator=(const Applied &) = delete;

  private:
    debros_tx_scope other_;
};

} // namespace binding::scope
