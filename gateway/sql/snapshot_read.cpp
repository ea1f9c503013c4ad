#include "gateway/sql/snapshot_read.hpp"

#include <cstring>
#include <forward_list>
#include <utility>

namespace gateway::sql
{
namespace
{

bool has_bytes(const debros_value &value)
{
    return value.type == DEBROS_TEXT || value.type == DEBROS_BLOB;
}

// A result of the library is valid only in its callback.
class KeptResult
{
  public:
    explicit KeptResult(const debros_result &from)
        : result_(from), cells_(from.cells, from.cells + from.n_rows * from.n_columns)
    {
        bytes_.reserve(n_bytes_of(from)); // so it never moves
        for (const char *const *names : {from.columns, from.types}) {
            for (std::size_t i = 0; i < from.n_columns; i++) {
                names_.push_back(keep(names[i], std::strlen(names[i]) + 1));
            }
        }
        for (debros_value &cell : cells_) {
            if (has_bytes(cell)) {
                debros_bytes &bytes = cell.as.bytes;
                bytes.data = reinterpret_cast<const std::uint8_t *>(
                    keep(reinterpret_cast<const char *>(bytes.data), bytes.len));
            }
        }
        result_.columns = names_.data();
        result_.types = names_.data() + from.n_columns;
        result_.cells = cells_.data();
    }
    KeptResult(const KeptResult &) = delete;
    KeptResult &operator=(const KeptResult &) = delete;

    const debros_result &result() const
    {
        return result_;
    }
    std::size_t size() const
    {
        return sizeof(*this) + bytes_.size() + cells_.size() * sizeof(debros_value);
    }

  private:
    static std::size_t n_bytes_of(const debros_result &result)
    {
        std::size_t n = 0;
        for (std::size_t i = 0; i < result.n_columns; i++) {
            n += std::strlen(result.columns[i]) + std::strlen(result.types[i]) + 2;
        }
        for (std::size_t i = 0; i < result.n_rows * result.n_columns; i++) {
            n += has_bytes(result.cells[i]) ? result.cells[i].as.bytes.len : 0;
        }
        return n;
    }
    const char *keep(const char *data, std::size_t size)
    {
        const char *at = bytes_.data() + bytes_.size();
        bytes_.append(std::string_view(data, size));
        return at;
    }

    debros_result result_;
    std::vector<debros_value> cells_;
    std::vector<const char *> names_;
    std::string bytes_;
};

class SnapshotRead : public std::enable_shared_from_this<SnapshotRead>
{
  public:
    SnapshotRead(std::shared_ptr<Session> session, Exchange &exchange,
                 const Statement *statements, std::size_t n, Session::Done done)
        : session_(std::move(session)), exchange_(exchange), statements_(statements),
          n_(n), done_(std::move(done))
    {
    }

    // Step 0 is BEGIN, and step n + 1 is COMMIT.
    void run(std::size_t step)
    {
        if (step == 0 || step > n_) {
            control_.text = parse(step == 0 ? "BEGIN" : "COMMIT");
        }
        session_->run(exchange_, is_read(step) ? statements_[step - 1] : control_,
                      [self = shared_from_this(), step](const Outcome &outcome) {
                          self->take(step, outcome);
                      });
    }

  private:
    bool is_read(std::size_t step) const
    {
        return step > 0 && step <= n_;
    }

    void take(std::size_t step, const Outcome &outcome)
    {
        Error error = outcome.error;
        if (!error && is_read(step)) {
            results_.push_back(kept_.emplace_front(outcome.results[0]).result());
            n_bytes_ += kept_.front().size();
            error = exchange_.hold(n_bytes_);
        }
        if (error) {
            session_->roll_back();
            done_({std::move(error), nullptr, 0, is_read(step) ? step : 0, 0});
        } else if (step > n_) {
            done_({{}, results_.data(), n_, 0, outcome.index});
        } else {
            run(step + 1);
        }
    }

    std::shared_ptr<Session> session_;
    Exchange &exchange_; // each call of the session keeps it alive
    const Statement *statements_;
    std::size_t n_;
    Session::Done done_;
    Statement control_;
    std::forward_list<KeptResult> kept_;
    std::vector<debros_result> results_;
    std::size_t n_bytes_ = 0;
};

} // namespace

void read_snapshot(std::shared_ptr<Session> session, Exchange &exchange,
                   const Statement *statements, std::size_t n, Session::Done done)
{
    std::make_shared<SnapshotRead>(std::move(session), exchange, statements, n,
                                   std::move(done))
        ->run(0);
}

} // namespace gateway::sql
