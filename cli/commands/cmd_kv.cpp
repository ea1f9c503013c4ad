// kv: the key-value store. `storage` is another name for it.
#include "byte_text.hpp"
#include "commands/commands.hpp"
#include "errors.hpp"
#include "files.hpp"
#include "load/kv_files.hpp"
#include "load/kv_lines.hpp"
#include "output/output.hpp"
#include "seal_options.hpp"
#include "session.hpp"

#include <iostream>
#include <memory>
#include <optional>

namespace cli::cmd_kv
{
namespace
{

struct Args : SealOptions {
    std::string key;
    std::string value;
    std::string version;
    std::string ttl;
    std::vector<std::string> keys;
    std::string file;
    std::int64_t delta = 1;
    std::uint32_t limit = 0; // 0: all
    bool values = false;
    bool raw = false;
};

debros::Value integer_of(std::int64_t n)
{
    return debros::Value(n);
}

Cell ttl_cell(const debros::Pair &pair)
{
    return pair.ttl.count() == 0 ? Cell(Absent()) : Cell(integer_of(pair.ttl.count()));
}

std::string value_of(const Args &args)
{
    return read_operand(args.value, 1 << 20, "a value has at most 1,048,576 bytes");
}

std::chrono::milliseconds ttl_of(const Args &args)
{
    return args.ttl.empty() ? std::chrono::milliseconds(0)
                            : parse_duration(args.ttl, "--ttl", hundred_years);
}

int written(const Args &args, const std::string &version)
{
    write_stdout(render_record(
        parse_format(args.format),
        {{"key", "version"}, {Bytes{args.key}, debros::Value(hex(version))}}));
    return exit_done;
}

int put(const Args &args)
{
    std::string value = value_of(args);
    Session session(args);
    return written(args, args.kv(session).put(args.key, value, ttl_of(args)).get());
}

int create(const Args &args)
{
    std::string value = value_of(args);
    Session session(args);
    return written(args, args.kv(session).create(args.key, value, ttl_of(args)).get());
}

int cas(const Args &args)
{
    std::string value = value_of(args);
    std::string version = parse_version(args.version);
    Session session(args);
    return written(args,
                   args.kv(session).cas(args.key, version, value, ttl_of(args)).get());
}

int touch(const Args &args)
{
    Session session(args);
    args.kv(session).touch(args.key, ttl_of(args)).get();
    return exit_done;
}

int add_to(const Args &args)
{
    Session session(args);
    std::int64_t sum = args.kv(session).add(args.key, args.delta).get();
    set_done_so_far("added " + std::to_string(args.delta));
    Sheet record{{"key", "value"}, {Bytes{args.key}, integer_of(sum)}};
    write_stdout(args.raw ? std::to_string(sum)
                          : render_record(parse_format(args.format), record));
    return exit_done;
}

int show(const Args &args, const debros::Pair &pair)
{
    if (args.raw) {
        write_stdout(pair.value);
        return exit_done;
    }
    Sheet record{{"key", "value", "version"},
                 {Bytes{pair.key}, Bytes{pair.value}, debros::Value(hex(pair.version))}};
    if (pair.ttl.count() != 0) {
        record.columns.push_back("ttl_ms");
        record.cells.push_back(integer_of(pair.ttl.count()));
    }
    write_stdout(render_record(parse_format(args.format), record));
    return exit_done;
}

// Prints the keys that exist, in the requested order.
int show_many(const Args &args, const std::vector<std::optional<debros::Pair>> &pairs)
{
    Sheet sheet{{"key", "value", "version"}, {}};
    Format format = parse_format(args.format);
    bool has_ttl = format == Format::json || format == Format::jsonl; // for `kv import`
    if (has_ttl) {
        sheet.columns.push_back("ttl_ms");
    }
    std::string missing;
    for (std::size_t i = 0; i < pairs.size(); i++) {
        if (!pairs[i]) {
            missing += (missing.empty() ? "" : ", ") + args.keys[i];
            continue;
        }
        sheet.cells.push_back(Bytes{pairs[i]->key});
        sheet.cells.push_back(Bytes{pairs[i]->value});
        sheet.cells.push_back(debros::Value(hex(pairs[i]->version)));
        if (has_ttl) {
            sheet.cells.push_back(ttl_cell(*pairs[i]));
        }
    }
    write_stdout(render(format, sheet));
    if (!missing.empty()) {
        throw Failure(exit_not_found, "there is no value for " + missing);
    }
    return exit_done;
}

int get(const Args &args)
{
    if (args.keys.size() > 1 && args.raw) {
        throw UsageError("--raw works only with one key");
    }
    Session session(args);
    return args.keys.size() > 1
               ? show_many(args, args.kv(session).get_many(args.keys).get())
               : show(args, args.kv(session).get(args.keys.at(0)).get());
}

int take(const Args &args)
{
    Session session(args);
    check_stdout();
    debros::Pair pair = args.kv(session).take(args.key).get();
    set_done_so_far("took and deleted the key");
    return show(args, pair);
}

int exists(const Args &args)
{
    Session session(args);
    if (!args.kv(session).exists(args.key).get()) {
        throw Failure(exit_not_found, "the key does not exist");
    }
    return exit_done;
}

int remove(const Args &args)
{
    Session session(args);
    args.kv(session).remove(args.key).get();
    return exit_done;
}

int clear(const Args &args)
{
    Session session(args);
    std::uint64_t count = 0;
    for (bool more = true; more;) {
        debros::Cleared cleared = args.kv(session).clear(args.key).get();
        count += static_cast<std::uint64_t>(cleared.count);
        more = cleared.more;
        set_done_so_far("deleted " + plural(count, "key"));
    }
    std::cerr << plural(count, "key") << " deleted\n";
    return exit_done;
}

int import_file(const Args &args)
{
    return import_pairs(args, args.file);
}

int export_all(const Args &args)
{
    return export_pairs(args, args.key);
}

int commit(const Args &args)
{
    return commit_file(args, args.file);
}

// With values, JSON also contains the time to live, so that `kv import` can restore it.
Sheet list_sheet(const Args &args, Format format)
{
    Sheet sheet{{"key"}, {}};
    if (args.values) {
        sheet.columns.push_back("value");
        if (format == Format::json || format == Format::jsonl) {
            sheet.columns.push_back("ttl_ms");
        }
    }
    return sheet;
}

void add_row(Sheet &sheet, const debros::Pair &pair)
{
    sheet.cells.push_back(Bytes{pair.key});
    if (sheet.columns.size() > 1) {
        sheet.cells.push_back(Bytes{pair.value});
    }
    if (sheet.columns.size() > 2) {
        sheet.cells.push_back(ttl_cell(pair));
    }
}

int list(const Args &args)
{
    Format format = parse_format(args.format);
    Session session(args);
    Sheet sheet = list_sheet(args, format);
    KvPages pages(args.kv(session), args.key, args.values, args.limit);
    bool is_first = true;
    for (std::vector<debros::Pair> page; pages.next(page);) {
        for (const auto &pair : page) {
            add_row(sheet, pair);
        }
        if (has_parts(format)) { // the list may be larger than the memory
            write_stdout(is_first ? render(format, sheet) : render_more(format, sheet));
            sheet.cells.clear();
            is_first = false;
        }
    }
    if (is_first) {
        write_stdout(render(format, sheet));
    }
    return exit_done;
}

using Function = int (*)(const Args &);

Command add(Command group, const std::shared_ptr<Args> &args, const char *name,
            const char *help, Function function)
{
    Command command = group.command(name, help);
    command.option("-n,--namespace", args->ns, "namespace (default: default)")
        .type("NAME");
    add_client_options(command, *args);
    add_seal_option(command, *args);
    command.run(function, args);
    return command;
}

void add_key(Command command, Args &args)
{
    command.option("KEY", args.key, "1 to 1,024 bytes").required();
}

void add_ttl(Command command, Args &args)
{
    command
        .option("--ttl", args.ttl,
                "time to live, for example 30s, 12h or 90d (default: for ever)")
        .type("TIME")
        .warn_if_empty();
}

void add_value(Command command, Args &args)
{
    command.option("VALUE", args.value, "at most 1 MiB; - reads it from stdin")
        .required();
    add_ttl(command, args);
}

void add_files(Command group, const std::shared_ptr<Args> &args)
{
    for (Command reader :
         {add(group, args, "import",
              "write the keys and values of a file, with lines of JSON as from export",
              import_file),
          add(group, args, "commit",
              "run all operations of a file, or none of them; the file has up to 128 "
              "lines of JSON",
              commit)}) {
        reader.option("FILE", args->file, "- reads stdin").required();
    }
    add(group, args, "export", "print keys and values as lines of JSON", export_all)
        .option("PREFIX", args->key, "prefix of the keys (default: all keys)");
}

} // namespace

void add_commands(Command app)
{
    auto args = std::make_shared<Args>();
    Command group = app.group("kv", "the key-value store");
    group.alias("storage");

    Command command = add(group, args, "put", "write a value", put);
    add_key(command, *args);
    add_value(command, *args);
    command =
        add(group, args, "create", "write a value, if the key does not exist", create);
    add_key(command, *args);
    add_value(command, *args);
    command =
        add(group, args, "cas", "write a value, if the key still has this version", cas);
    add_key(command, *args);
    command.option("VERSION", args->version, "the version that get has printed")
        .required();
    add_value(command, *args);

    command = add(group, args, "get", "read values", get);
    command.option("KEY", args->keys, "1 to 128 keys").required();
    command.flag("--raw", args->raw, "print only the bytes of the value");
    command =
        add(group, args, "take",
            "read a value and delete it in one step: only one caller gets it", take);
    add_key(command, *args);
    command.flag("--raw", args->raw, "print only the bytes of the value");
    command = add(group, args, "add", "add a number to an integer value", add_to);
    add_key(command, *args);
    command.option("N", args->delta, "the number to add, can be negative (default: 1)");
    command.flag("--raw", args->raw, "print only the sum");
    command = add(group, args, "touch", "set another time to live, from now on", touch);
    add_key(command, *args);
    add_ttl(command, *args);
    add(group, args, "clear", "delete all keys with this prefix", clear)
        .option("PREFIX", args->key, "'' deletes all keys")
        .required();
    add_files(group, args);
    add_key(add(group, args, "exists", "exit code 0 if the key exists, else 4", exists),
            *args);
    add_key(add(group, args, "delete", "delete a value", remove), *args);
    command = add(group, args, "list", "list keys in order", list);
    command.option("PREFIX", args->key, "prefix of the keys (default: all keys)");
    command.option("--limit", args->limit, "maximum number of keys").type("N");
    command.flag("--values", args->values, "print the values too");
    cmd_watch::add_commands(group);
    cmd_lock::add_commands(group);
}

} // namespace cli::cmd_kv
