#include "load/kv_files.hpp"

#include "base/outcome.h"
#include "byte_text.hpp"
#include "errors.hpp"
#include "files.hpp"
#include "lines.hpp"
#include "load/kv_lines.hpp"
#include "output/output.hpp"
#include "output/progress.hpp"
#include "session.hpp"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <functional>
#include <iostream>
#include <memory>
#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include <poll.h>

namespace cli
{
namespace
{

constexpr std::size_t batch_ops = 128; // in one transaction
// much less than the limit of 16 MiB for a transaction
constexpr std::size_t batch_bytes = 2u << 20;

using Parse = std::function<debros::KvOp(const std::string &)>;
using Take = std::function<void(debros::KvOp)>;

void read_ops(Lines &lines, const Parse &parse, const Take &take)
{
    for (std::string line; lines.next(line);) {
        debros::KvOp op;
        try {
            op = parse(line);
        } catch (const Failure &failure) {
            throw Failure(failure.code(), "line " + std::to_string(lines.number()) +
                                              ": " + failure.what());
        }
        take(std::move(op));
    }
}

// The file, or stdin for "-".
class Input
{
  public:
    explicit Input(const std::string &path) : path_(path)
    {
        if (path != "-") {
            (void)read_some(path, 0); // reports why it cannot be read
            file_.open(path, std::ios::binary);
        }
        std::error_code error;
        is_file_ = path != "-" && std::filesystem::is_regular_file(path, error);
        size_ = is_file_ ? std::filesystem::file_size(path, error) : 0;
    }
    std::istream &stream()
    {
        return path_ == "-" ? std::cin : file_;
    }
    // It can be read a second time.
    bool is_file() const
    {
        return is_file_;
    }
    std::uint64_t size() const
    {
        return size_;
    }
    void rewind()
    {
        file_.clear();
        file_.seekg(0);
    }

  private:
    std::string path_;
    std::ifstream file_;
    bool is_file_ = false;
    std::uint64_t size_ = 0;
};

bool may_be_written(const debros::Error &error)
{
    return !dbr_outcome_is_refused(error.err(), error.reason());
}

bool is_conflict(const debros::Error &error)
{
    return error.err() == DEBROS_ECONFLICT && !may_be_written(error);
}

void add_steps(std::vector<debros::KvOp> &steps, const debros::KvOp &op)
{
    if (op.type == DEBROS_KV_CAS) {
        steps.push_back(debros::KvOp::get(op.key));
    }
    steps.push_back(op);
}

std::vector<debros::KvOp> steps_of(const debros::KvOp &op)
{
    std::vector<debros::KvOp> steps;
    add_steps(steps, op);
    return steps;
}

[[noreturn]] void stop_import(const std::string &what, int code, const KvWriter &writer)
{
    std::uint64_t written = writer.written();
    std::size_t later = writer.strays();
    std::string unsure = writer.unsure() == 0 ? ""
                                              : "; " + std::to_string(writer.unsure()) +
                                                    " more may be written";
    throw Failure(code, what + "; " + plural(written, "key") + " of the lines before " +
                            (written == 1 ? "is" : "are") + " written" +
                            (later > 0 ? ", and " + plural(later, "later key") : "") +
                            unsure);
}

// It is no error: `kv get` prints a version beside the value.
const char *ignored_field(const debros::KvOp &op)
{
    bool adds = op.type == DEBROS_KV_ADD;
    bool sets = op.type == DEBROS_KV_PUT || op.type == DEBROS_KV_CREATE;
    if ((adds || sets || op.type == DEBROS_KV_GET) && !op.version.empty()) {
        return "version: use cas or check";
    }
    if (sets || op.type == DEBROS_KV_CAS) {
        return nullptr;
    }
    if (!op.value.empty()) {
        return adds ? "value: use delta" : "value: only a version can be a condition";
    }
    return op.type != DEBROS_KV_TOUCH && op.ttl.count() != 0 ? "ttl_ms: use touch"
                                                             : nullptr;
}

} // namespace

KvPages::KvPages(debros::Kv kv, std::string prefix, bool with_values, std::uint32_t limit)
    : kv_(std::move(kv)), prefix_(std::move(prefix)), with_values_(with_values),
      left_(limit), has_limit_(limit != 0)
{
}

bool KvPages::next(std::vector<debros::Pair> &page)
{
    if (!more_ || (has_limit_ && left_ == 0)) {
        return false;
    }
    std::uint32_t n = has_limit_ ? std::min(left_, size_) : size_;
    debros::Pairs pairs = kv_.list(prefix_, after_, n, with_values_).get();
    page = std::move(pairs.pairs);
    more_ = pairs.more;
    if (page.empty()) {
        return false;
    }
    after_ = page.back().key;
    left_ -= static_cast<std::uint32_t>(has_limit_ ? page.size() : 0);
    bool is_cut = more_ && page.size() < n; // the answer had no room for more values
    size_ =
        is_cut ? static_cast<std::uint32_t>(page.size()) : std::min(2 * size_, size_max);
    return true;
}

// Without a touch, the time only falls, by as much as has passed since the read.
bool has_undone_touch(const debros::KvOp &cas, const debros::Pair &before)
{
    return (before.ttl.count() == 0) != (cas.ttl.count() == 0) || before.ttl > cas.ttl ||
           cas.ttl - before.ttl >= std::chrono::seconds(1);
}

void KvWriter::add(debros::KvOp op)
{
    std::size_t bytes = op.key.size() + op.value.size();
    std::size_t n_steps = op.type == DEBROS_KV_CAS ? 2 : 1;
    if (n_steps_ + n_steps > batch_ops || bytes_ + bytes > batch_bytes) {
        flush();
    }
    n_steps_ += n_steps;
    bytes_ += bytes;
    ops_.push_back(std::move(op));
}

// `results` begins with those of the steps of `op`. Returns the next ones.
const debros::Pair *KvWriter::note_done(const debros::KvOp &op,
                                        const debros::Pair *results)
{
    const debros::Pair *done = results + (op.type == DEBROS_KV_CAS ? 1 : 0);
    if (done != results && has_undone_touch(op, *results)) {
        touches_.push_back(debros::KvOp::touch(op.key, results->ttl, done->version));
    }
    if (report_) {
        report_(op, done);
    }
    return done + 1;
}

// False: they must go apart.
bool KvWriter::write_together()
{
    std::vector<debros::KvOp> steps;
    for (const debros::KvOp &op : ops_) {
        add_steps(steps, op);
    }
    auto done = kv_.commit(std::move(steps)).wait();
    if (!done) {
        has_partitions_ = done.error().reason() == DEBROS_REASON_SEVERAL_PARTITIONS;
        if (has_partitions_ || (report_ && is_conflict(done.error()))) {
            return false;
        }
        unsure_ += may_be_written(done.error()) ? ops_.size() : 0;
        throw done.error();
    }
    written_ += ops_.size();
    const debros::Pair *results = done->data();
    for (const debros::KvOp &op : ops_) {
        results = note_done(op, results);
    }
    return true;
}

void KvWriter::flush()
{
    write_all();
    // After a conflict, the key has a later write.
    KvWriter toucher(node_, kv_, [](const auto &, const auto *) {});
    toucher.ops_ = std::exchange(touches_, {});
    toucher.has_partitions_ = has_partitions_;
    toucher.write_all();
}

void KvWriter::write_all()
{
    bool is_done = ops_.empty() || (!has_partitions_ && write_together());
    for (std::size_t i = 0; !is_done && i < ops_.size();) {
        i = write_apart(i);
    }
    ops_.clear();
    n_steps_ = 0;
    bytes_ = 0;
}

// The writes run together, in any order. So they end before a key comes again.
std::size_t KvWriter::write_apart(std::size_t begin)
{
    using Done = debros::Result<std::vector<debros::Pair>>;
    struct Answers {
        std::vector<std::optional<Done>> all;
        std::size_t n = 0;
    };
    auto answers = std::make_shared<Answers>();
    std::set<std::string_view> keys;
    for (std::size_t i = begin; i < ops_.size() && keys.insert(ops_[i].key).second; i++) {
        answers->all.emplace_back();
        (void)kv_.commit(steps_of(ops_[i])).then([answers, at = i - begin](Done done) {
            answers->all[at].emplace(std::move(done));
            answers->n++;
        });
    }
    pollfd ready{node_.event_fd(), POLLIN, 0};
    while (answers->n < answers->all.size()) {
        (void)::poll(&ready, 1, -1);
        node_.dispatch();
    }
    std::optional<debros::Error> failure;
    for (std::size_t i = 0; i < answers->all.size(); i++) {
        std::optional<Done> &done = answers->all[i];
        // The namespace can have a smaller share of the requests.
        if (!*done && !failure && done->error().reason() == DEBROS_REASON_QUOTA) {
            done.emplace(kv_.commit(steps_of(ops_[begin + i])).wait());
        }
        unsure_ += !*done && may_be_written(done->error()) ? 1 : 0;
        bool is_reported = report_ && (*done || is_conflict(done->error()));
        if (*done) {
            note_done(ops_[begin + i], done->value().data());
        } else if (is_reported) {
            report_(ops_[begin + i], nullptr);
        }
        if (*done && failure) {
            strays_++;
        } else if (*done) {
            written_++;
        } else if (!failure && !is_reported) {
            failure = done->error();
        }
    }
    if (failure) {
        throw debros::Error(*failure);
    }
    return begin + answers->all.size();
}

int import_pairs(const SealOptions &options, const std::string &file)
{
    Input source(file);
    if (source.is_file()) {
        Lines lines(source.stream(), kv_line_max);
        read_ops(lines, parse_kv_line, [](const debros::KvOp &) {});
        source.rewind();
    }
    Session session(options);
    KvWriter writer(session.node(), options.kv(session));
    Lines lines(source.stream(), kv_line_max);
    try {
        Progress progress("importing", source.size());
        try {
            read_ops(lines, parse_kv_line, [&](debros::KvOp op) {
                writer.add(std::move(op));
                progress.reach(lines.bytes_read());
            });
        } catch (const Failure &) {
            writer.flush(); // so the next import can begin at the wrong line
            throw;
        }
        writer.flush();
    } catch (const Failure &failure) {
        stop_import(failure.what(), failure.code(), writer);
    } catch (const debros::Error &error) {
        stop_import(describe(error), exit_code(error.err()), writer);
    }
    std::cerr << plural(writer.written(), "key") << " imported\n";
    return exit_done;
}

int export_pairs(const SealOptions &options, const std::string &prefix)
{
    Session session(options);
    KvPages pages(options.kv(session), prefix, true, 0);
    std::uint64_t count = 0;
    {
        Progress progress("exporting", 0);
        for (std::vector<debros::Pair> page; pages.next(page);) {
            std::string text;
            for (const debros::Pair &pair : page) {
                text += kv_line(pair);
            }
            write_stdout(text);
            count += page.size();
            progress.reach(count);
        }
    }
    std::cerr << plural(count, "key") << " exported\n";
    return exit_done;
}

int commit_file(const SealOptions &options, const std::string &file)
{
    Input source(file);
    Lines lines(source.stream(), kv_line_max);
    std::vector<debros::KvOp> ops;
    auto warn = [&](const char *start, const char *text) {
        if (text != nullptr) {
            std::cerr << "debros: warning: operation " << ops.size() + 1 << start << text
                      << "\n";
        }
    };
    auto parse = [&](const std::string &line) {
        debros::KvOp op = parse_kv_op(line);
        warn(" ignores its ", ignored_field(op));
        warn(" ", risky_default(op, line));
        return op;
    };
    read_ops(lines, parse, [&](debros::KvOp op) {
        if (ops.size() >= batch_ops) {
            throw Failure(exit_limit, "a transaction has at most 128 operations");
        }
        ops.push_back(std::move(op));
    });
    Session session(options);
    Sheet sheet{{"key", "value", "version"}, {}};
    for (const debros::Pair &pair : options.kv(session).commit(ops).get()) {
        sheet.cells.push_back(Bytes{pair.key});
        sheet.cells.push_back(Bytes{pair.value});
        sheet.cells.push_back(debros::Value(hex(pair.version)));
    }
    write_stdout(render(parse_format(options.format), sheet));
    return exit_done;
}

} // namespace cli
