// seal create, add, remove, rotate, renew, show, list: manage end-to-end encryption.
#include "commands/commands.hpp"
#include "errors.hpp"
#include "load/kv_files.hpp"
#include "output/output.hpp"

#include <algorithm>
#include <memory>

namespace cli::cmd_seal
{
namespace
{

constexpr std::size_t renew_batch = 15; // so many values of 1 MiB fit into a transaction

struct Args : Options {
    std::string name;
    std::vector<std::string> peers;
    std::string prefix;
    std::string reader;
    bool owner = false;
};

template <typename Call> int report(const Args &args, Call call)
{
    Format format = parse_format(args.format);
    Session session(args);
    debros::SealInfo info = call(session.node().ns(args.ns).sealed(args.name)).get();
    write_stdout(render_record(format, {{"name", "epoch", "owners", "readers"},
                                        {debros::Value(info.name), integer(info.epoch),
                                         info.owners, info.readers}}));
    return exit_done;
}

int create(const Args &args)
{
    return report(args, [&](auto seal) { return seal.create(args.peers, args.owner); });
}

int add_readers(const Args &args)
{
    return report(args, [&](auto seal) { return seal.add(args.peers, args.owner); });
}

int remove(const Args &args)
{
    return report(args, [&](auto seal) { return seal.remove(args.peers); });
}

int rotate(const Args &args)
{
    return report(args, [](auto seal) { return seal.rotate(); });
}

// What the key `me` can do with the seal.
const char *access_of(const debros::SealInfo &info, const std::string &me)
{
    auto has = [&](const std::vector<std::string> &peers) {
        return std::find(peers.begin(), peers.end(), me) != peers.end();
    };
    return info.epoch == 0     ? "damaged"
           : has(info.owners)  ? "owner"
           : has(info.readers) ? "reader"
                               : "none";
}

int list(const Args &args)
{
    constexpr std::size_t reader_size = 52; // the peer id of an Ed25519 key
    Format format = parse_format(args.format);
    // Otherwise the empty list would say that a leaked key can read nothing.
    if (!args.reader.empty() &&
        (args.reader.size() != reader_size || args.reader.rfind("12D3KooW", 0) != 0)) {
        throw UsageError("--reader: \"" + args.reader +
                         "\" is not a peer id: `debros identity show FILE` prints it");
    }
    Session session(args);
    Sheet sheet{{"name", "epoch", "access", "owners", "readers"}, {}};
    for (const debros::SealInfo &info : session.node().ns(args.ns).seals().get()) {
        if (!args.reader.empty() &&
            std::count(info.readers.begin(), info.readers.end(), args.reader) == 0) {
            continue;
        }
        sheet.cells.push_back(debros::Value(info.name));
        sheet.cells.push_back(integer(info.epoch));
        sheet.cells.push_back(debros::Value(access_of(info, session.node().peer_id())));
        for (const auto *peers : {&info.owners, &info.readers}) {
            sheet.cells.push_back(format == Format::json || format == Format::jsonl
                                      ? Cell(*peers)
                                      : Cell(integer(peers->size())));
        }
    }
    write_stdout(render(format, sheet));
    return exit_done;
}

int show(const Args &args)
{
    return report(args, [](auto seal) { return seal.show(); });
}

// Each CAS of `ops` follows a GET.
void repeat_touches(const debros::Kv &kv, const std::vector<debros::KvOp> &ops,
                    const std::vector<debros::Pair> &results)
{
    for (std::size_t i = 1; i < ops.size(); i += 2) {
        if (!has_undone_touch(ops[i], results[i - 1])) {
            continue;
        }
        auto done = kv.touch(ops[i].key, results[i - 1].ttl, results[i].version).wait();
        if (!done && done.error().err() != DEBROS_ECONFLICT &&
            done.error().err() != DEBROS_ENOTFOUND) {
            throw debros::Error(done.error());
        }
    }
}

// Writes values again, so that they get the newest key. Returns their number. It skips a
// value that the seal does not open, or that another program has just written.
std::uint64_t rewrite(const debros::Kv &kv, const std::vector<std::string> &keys)
{
    try {
        std::vector<debros::KvOp> ops;
        for (const auto &old : kv.get_many(keys).get()) {
            if (old) {
                ops.push_back(debros::KvOp::get(old->key));
                ops.push_back(
                    debros::KvOp::cas(old->key, old->version, old->value, old->ttl));
            }
        }
        if (!ops.empty()) {
            repeat_touches(kv, ops, kv.commit(ops).get());
        }
        return ops.size() / 2;
    } catch (const debros::Error &error) {
        if (error.err() != DEBROS_EAUTH && error.err() != DEBROS_ECONFLICT &&
            error.reason() != DEBROS_REASON_SEVERAL_PARTITIONS) {
            throw;
        }
    }
    std::uint64_t count = 0;
    for (std::size_t i = 0; keys.size() > 1 && i < keys.size(); i++) {
        count += rewrite(kv, {keys[i]});
    }
    return count;
}

int renew(const Args &args)
{
    Format format = parse_format(args.format);
    Session session(args);
    debros::Sealed seal = session.node().ns(args.ns).sealed(args.name);
    KvPages pages(seal.kv(), args.prefix, false, 0);
    std::uint64_t listed = 0, renewed = 0;
    for (std::vector<debros::Pair> page; pages.next(page); listed += page.size()) {
        std::vector<std::string> keys;
        for (const debros::Pair &pair : page) {
            keys.push_back(pair.key);
            if (keys.size() == renew_batch || &pair == &page.back()) {
                renewed += rewrite(seal.kv(), std::exchange(keys, {}));
            }
        }
    }
    seal.show().get(); // fails if the keyring was the reason to skip values
    write_stdout(render_record(
        format, {{"renewed", "skipped"}, {integer(renewed), integer(listed - renewed)}}));
    return exit_done;
}

} // namespace

void add_commands(Command app)
{
    auto args = std::make_shared<Args>();
    Command group = app.group("seal", "end-to-end encryption");
    auto add = [&](const char *name, const char *help, int (*function)(const Args &)) {
        Command command = group.command(name, help);
        command.option("SEAL", args->name, "NAME for your own seal, or CREATOR/NAME")
            .required();
        add_client_options(command, *args);
        add_namespace_option(command, *args);
        command.run(function, args);
        return command;
    };
    const char *owners = "the peers can also add and remove readers";
    Command command =
        add("create", "create a seal, a key that its readers share", create);
    command.option("PEER", args->peers, "peer ids of other readers");
    command.flag("--owner", args->owner, owners);
    command = add("add", "add readers; they can also open old values", add_readers);
    command.option("PEER", args->peers, "peer ids").required();
    command.flag("--owner", args->owner, owners);
    add("remove", "remove readers, and give the others a new key", remove)
        .option("PEER", args->peers, "peer ids")
        .required();
    add("rotate", "give the same readers a new key", rotate);
    add("renew", "encrypt the values of keys again, with the newest key of the seal",
        renew)
        .option("PREFIX", args->prefix, "prefix of the keys (default: all keys)");
    add("show", "print the owners and readers", show);

    command = group.command("list", "print the seals of a namespace");
    command.option("--reader", args->reader, "only the seals that this peer id can read")
        .type("PEER");
    add_client_options(command, *args);
    add_namespace_option(command, *args);
    command.run(list, args);
}

} // namespace cli::cmd_seal
