// Time that a thread spends in the library without the interpreter's lock.
#pragma once
#include <pybind11/pybind11.h>

#include <atomic>
#include <chrono>
#include <thread>

namespace binding
{

// Like pybind11::gil_scoped_release. An interpreter that has ended calls pthread_exit()
// in each thread that wants the lock back, and in a destructor that aborts the process.
// So such a thread sleeps until the process ends, as it does from Python 3.14 on.
class Released
{
  public:
    Released() : state_(PyEval_SaveThread())
    {
    }
    ~Released()
    {
        lock_again(state_);
    }
    Released(const Released &) = delete;
    Released &operator=(const Released &) = delete;

  private:
    struct Trap {
        bool is_set = true;
        ~Trap()
        {
            while (is_set) {
                std::this_thread::sleep_for(std::chrono::hours{1});
            }
        }
    };
    // Inside a destructor, the compiler could drop the unwinding.
    [[gnu::noinline]] static void lock_again(PyThreadState *state)
    {
        Trap trap;
        PyEval_RestoreThread(state);
        trap.is_set = false;
    }

    PyThreadState *state_;
};

// The same for a thread that waits. These are counted, and the interpreter's end waits
// for them.
class Unlocked
{
  public:
    static int count()
    {
        return threads_;
    }
    // In a forked child, which has none of them.
    static void forget()
    {
        threads_ = 0;
    }

  private:
    struct Counter {
        Counter()
        {
            threads_++;
        }
        ~Counter()
        {
            threads_--;
        }
    };
    inline static std::atomic<int> threads_{0};
    Counter counter_; // outlives the next one, which takes the lock again
    Released released_;
};

} // namespace binding
