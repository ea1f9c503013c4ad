// stream: messages that last, their consumers, and row changes.
#include "commands/commands.hpp"
#include "errors.hpp"
#include "files.hpp"
#include "output/output.hpp"
#include "output/terminal.hpp"
#include "process/signals.hpp"
#include "session.hpp"
#include "stdin_lines.hpp"

#include <iostream>
#include <memory>

namespace cli::cmd_stream
{
namespace
{

using debros::Value;
using Time = std::chrono::milliseconds;

template <typename T> struct Given {
    T value{};
    bool is_given = false;
};

struct Args : Options {
    std::string stream, consumer, topic, id, after;
    std::vector<std::string> words; // receipts or tables
    Given<std::string> payload, time, from;
    Given<std::int64_t> max_messages;
    Given<unsigned> attempts, max_pending;
    unsigned count = 0;
    bool lines = false, follow = false, drop = false;
};

// A wrong format is refused before anything is changed.
struct Client {
    explicit Client(const Args &args)
        : format(parse_format(args.format)), session(args),
          streams(session.node().ns(args.ns).streams())
    {
    }
    int done(const std::string &sentence, const Sheet &record) const
    {
        report_done(format, sentence, record);
        return exit_done;
    }

    Format format;
    Session session;
    debros::Streams streams;
};

// Unlike other times, these can be 0.
std::optional<Time> time_of(const Args &args, const char *flag, Time max = hundred_years)
{
    const std::string &text = args.time.value;
    if (!args.time.is_given) {
        return std::nullopt;
    }
    for (const char *zero : {"0", "0ms", "0s", "0m", "0h", "0d"}) {
        if (text == zero) {
            return Time{0};
        }
    }
    return parse_duration(text, flag, max);
}

// ---- Administration ----

int create(const Args &args)
{
    // In the other settings, 0 means no limit.
    if (args.time.value == "0") {
        throw UsageError("--keep 0 is not clear: use forever to keep all messages, or 0s "
                         "to keep only those that a consumer still needs");
    }
    debros::StreamSettings settings;
    settings.keep = args.time.value == "forever" ? debros::StreamSettings::forever
                                                 : time_of(args, "--keep");
    if (args.max_messages.value < 0) {
        throw UsageError("--max-messages " + std::to_string(args.max_messages.value) +
                         " is negative: use 0 for no limit");
    }
    if (args.max_messages.is_given) {
        settings.max_messages = static_cast<std::uint64_t>(args.max_messages.value);
    }
    Client client(args);
    client.streams.create(args.stream, settings).get();
    return client.done("the stream " + args.stream + " is ready",
                       {{"stream"}, {Value(args.stream)}});
}

int drop(const Args &args)
{
    Client client(args);
    client.streams.drop(args.stream).get();
    return client.done("dropped the stream " + args.stream,
                       {{"stream"}, {Value(args.stream)}});
}

int consumer(const Args &args)
{
    debros::ConsumerSettings settings{args.from.value == "new",
                                      time_of(args, "--ack-wait")};
    if (args.from.is_given && !settings.only_new && args.from.value != "first") {
        throw UsageError("--from " + args.from.value + " is not one of first, new");
    }
    if (args.attempts.is_given) {
        settings.attempts = args.attempts.value;
    }
    if (args.max_pending.is_given) {
        settings.max_pending = args.max_pending.value;
    }
    if (args.drop && (args.from.is_given || settings.ack_wait || settings.attempts ||
                      settings.max_pending)) {
        throw UsageError("--drop removes the consumer: omit it, or the settings");
    }
    const Sheet record{{"stream", "consumer"},
                       {Value(args.stream), Value(args.consumer)}};
    const std::string it = "the consumer " + args.consumer + " of " + args.stream;
    Client client(args);
    if (args.drop) {
        client.streams.drop_consumer(args.stream, args.consumer).get();
        return client.done("dropped " + it, record);
    }
    client.streams.create_consumer(args.stream, args.consumer, settings).get();
    return client.done(it + " is ready", record);
}

int capture(const Args &args)
{
    Client client(args);
    if (args.drop) {
        client.streams.drop_capture(args.stream, args.words).get();
    } else {
        client.streams.capture(args.stream, args.words).get();
    }
    return client.done("the stream " + args.stream + (args.drop ? " no longer" : "") +
                           " gets the row changes of " +
                           plural(args.words.size(), "table"),
                       {{"stream", "tables"}, {Value(args.stream), args.words}});
}

int trim(const Args &args)
{
    std::optional<Time> keep = time_of(args, "--keep");
    Client client(args);
    std::uint64_t n = client.streams.trim(args.stream, keep).get();
    return client.done("deleted " + plural(n, "message"),
                       {{"stream", "deleted"}, {Value(args.stream), integer(n)}});
}

// People get a time as they would write it, and programs get milliseconds.
Value time_cell(Format format, std::optional<Time> time)
{
    if (format != Format::table) {
        return time ? Value(std::int64_t{time->count()}) : Value();
    }
    if (!time) {
        return Value("forever");
    }
    for (const auto &[unit, ms] :
         {std::pair{"d", 86400000}, {"h", 3600000}, {"m", 60000}, {"s", 1000}}) {
        if (time->count() >= ms && time->count() % ms == 0) {
            return Value(std::to_string(time->count() / ms) + unit);
        }
    }
    return Value(std::to_string(time->count()) + "ms");
}

Sheet streams_sheet(Format format, const std::vector<debros::StreamInfo> &streams)
{
    Sheet sheet{{"name", "messages", "first_seq", "last_seq",
                 format == Format::table ? "keep" : "keep_ms", "max_messages", "tables",
                 "consumers"},
                {}};
    for (const auto &s : streams) {
        sheet.cells.insert(sheet.cells.end(),
                           {Value(s.name), integer(s.messages), integer(s.first_seq),
                            integer(s.last_seq), time_cell(format, s.keep),
                            integer(s.max_messages), s.tables,
                            integer(s.consumers.size())});
    }
    return sheet;
}

Sheet consumers_sheet(Format format, const debros::StreamInfo &stream)
{
    Sheet sheet{{"name", "lag", "pending",
                 format == Format::table ? "ack_wait" : "ack_wait_ms", "attempts",
                 "max_pending"},
                {}};
    for (const auto &c : stream.consumers) {
        sheet.cells.insert(sheet.cells.end(),
                           {Value(c.name), integer(c.lag), integer(c.pending),
                            time_cell(format, c.ack_wait), integer(c.attempts),
                            integer(c.max_pending)});
    }
    return sheet;
}

int list(const Args &args)
{
    Client client(args);
    write_stdout(
        render(client.format, streams_sheet(client.format, client.streams.list().get())));
    return exit_done;
}

int show(const Args &args)
{
    Client client(args);
    const Format format = client.format;
    const debros::StreamInfo stream = client.streams.show(args.stream).get();
    const Sheet consumers = consumers_sheet(format, stream);
    Sheet record = streams_sheet(format, {stream});
    if (format == Format::json || format == Format::jsonl) {
        record.columns.pop_back(); // the list takes the place of the count
        record.cells.pop_back();
        std::string text = json_object(record, 0);
        text.pop_back();
        text += ", \"consumers\": [";
        for (std::size_t i = 0; i < consumers.rows(); i++) {
            text += (i > 0 ? ", " : "") + json_object(consumers, i);
        }
        write_stdout(text + "]}\n");
    } else if (is_csv(format)) {
        write_stdout(render(format, consumers));
    } else {
        write_stdout(render_record(format, record) +
                     (consumers.rows() > 0 ? "\n" + render(format, consumers) : ""));
    }
    return exit_done;
}

// ---- Messages ----

int tell_appended(const Client &client, const debros::Appended &last, std::uint64_t n)
{
    return client.done(last.duplicates > 0 ? "appended nothing: the stream has this id"
                       : n == 1 ? "appended message " + std::to_string(last.seq)
                                : "appended " + plural(n, "message"),
                       {{"seq", "messages", "duplicate"},
                        {integer(last.seq), integer(n), last.duplicates > 0}});
}

int append_lines(const Args &args)
{
    if ((args.payload.is_given && args.payload.value != "-") || !args.id.empty()) {
        throw UsageError("--lines reads many messages from stdin: omit PAYLOAD and --id");
    }
    Client client(args);
    StdinLines input(DEBROS_STREAM_PAYLOAD_MAX);
    debros::Appended last;
    std::uint64_t n = 0;
    for (List batch;
         input.next(batch, DEBROS_STREAM_BATCH_MAX, DEBROS_STREAM_PAYLOAD_MAX);) {
        std::vector<debros::StreamPost> posts(batch.size(), {"", args.topic});
        for (std::size_t i = 0; i < batch.size(); i++) {
            posts[i].payload = std::move(batch[i]);
        }
        last = client.streams.append_many(args.stream, std::move(posts)).get();
        n += batch.size();
        set_done_so_far("appended " + plural(n, "line"));
    }
    return tell_appended(client, last, n);
}

int append(const Args &args)
{
    if (args.lines) {
        return append_lines(args);
    }
    if (!args.payload.is_given) {
        throw UsageError("PAYLOAD is missing: text, - for stdin, or --lines");
    }
    std::string payload = read_operand(args.payload.value, DEBROS_STREAM_PAYLOAD_MAX,
                                       "a payload has at most 1 MiB");
    Client client(args);
    debros::Appended appended =
        client.streams.append(args.stream, std::move(payload), args.topic, args.id).get();
    return tell_appended(client, appended, 1 - appended.duplicates);
}

void add_message(Sheet &sheet, const debros::StreamMessage &m)
{
    auto time = std::chrono::duration_cast<Time>(m.time.time_since_epoch());
    sheet.cells.insert(sheet.cells.end(),
                       {integer(m.seq), Value(m.position),
                        Value(std::int64_t{time.count()}), Bytes{m.topic}, Bytes{m.id},
                        Bytes{m.payload}});
}

Sheet event_sheet(const debros::Event &event, const debros::StreamMessage &message)
{
    const bool is_message = event.type == DEBROS_EVENT_STREAM_MESSAGE;
    const bool is_gap = event.type == DEBROS_EVENT_STREAM_GAP;
    Sheet sheet{
        {"event", "seq", "position", "time_ms", "topic", "id", "payload", "count"},
        {Value(is_message ? "message"
               : is_gap   ? "gap"
                          : "resync")}};
    add_message(sheet, message);
    if (!is_message) {
        std::fill(sheet.cells.begin() + 3, sheet.cells.end(), Cell(Absent{}));
    }
    sheet.cells.push_back(is_gap ? Cell(integer(event.count)) : Cell(Absent{}));
    return sheet;
}

void print(Format format, const debros::Event &event, const debros::StreamMessage &m,
           bool is_first)
{
    if (format != Format::table) {
        Sheet sheet = event_sheet(event, m);
        write_stdout(has_parts(format) && !is_first ? render_more(format, sheet)
                                                    : render_record(format, sheet));
    } else if (event.type == DEBROS_EVENT_STREAM_MESSAGE) {
        std::string topic = m.topic.empty() ? "" : cell_text(Bytes{m.topic}) + "  ";
        write_stdout(std::to_string(m.seq) + "  " +
                     shown_line(topic + cell_text(Bytes{m.payload})) + "\n");
    } else if (event.type == DEBROS_EVENT_STREAM_GAP) {
        std::cerr << "gap: the stream has deleted " << plural(event.count, "message")
                  << " here\n";
    } else {
        std::cerr
            << "resync: the stream does not know this position, as after a restore; "
               "reading goes on after its newest message\n";
    }
}

int read(const Args &args)
{
    end_without_reader();
    Client client(args);
    auto reader = client.streams.read(args.stream, {args.after, args.follow}).get();
    if (args.follow) {
        exit_quietly_on_interrupt();
        std::cerr << "following " << args.stream << "; Ctrl-C stops it\n";
    }
    bool is_first = true;
    for (std::uint64_t n = 0; args.count == 0 || n < args.count;) {
        auto event = reader.next(Time{-1});
        if (event && event->type == DEBROS_EVENT_CLOSED) {
            if (event->status == 0) {
                break;
            }
            throw Failure(exit_code(event->status),
                          "the read has ended: " + event->detail);
        }
        if (event && event->stream_message) {
            print(client.format, *event, *event->stream_message,
                  std::exchange(is_first, false));
            n += event->type == DEBROS_EVENT_STREAM_MESSAGE;
        }
    }
    return exit_done;
}

int take(const Args &args)
{
    Time wait = time_of(args, "--wait", std::chrono::hours{24}).value_or(Time{0});
    Client client(args);
    debros::Taken taken =
        client.streams.take(args.stream, args.consumer, std::max(args.count, 1U), wait)
            .get();
    if (taken.gap > 0) {
        std::cerr << "gap: --max-messages has deleted " << plural(taken.gap, "message")
                  << " that " << args.consumer << " had not acknowledged\n";
    }
    const bool is_short = client.format == Format::table;
    Sheet sheet{is_short ? List{"seq", "topic", "payload"}
                         : List{"seq", "position", "time_ms", "topic", "id", "payload"},
                {}};
    sheet.columns.insert(sheet.columns.end(), {"receipt", "attempt"});
    for (const auto &m : taken.messages) {
        if (is_short) {
            sheet.cells.insert(sheet.cells.end(),
                               {integer(m.seq), Bytes{m.topic}, Bytes{m.payload}});
        } else {
            add_message(sheet, m);
        }
        sheet.cells.insert(sheet.cells.end(), {Value(m.receipt), integer(m.attempt)});
    }
    write_stdout(render(client.format, sheet));
    return exit_done;
}

int ack(const Args &args)
{
    Client client(args);
    client.streams.ack_many(args.words).get();
    return client.done("acknowledged " + plural(args.words.size(), "message"),
                       {{"messages"}, {integer(args.words.size())}});
}

int retry(const Args &args)
{
    Time delay = time_of(args, "--in").value_or(Time{0});
    Client client(args);
    client.streams.retry_many(args.words, delay).get();
    return client.done(plural(args.words.size(), "message") + " can be taken again " +
                           (delay.count() > 0 ? "in " + args.time.value : "now"),
                       {{"messages"}, {integer(args.words.size())}});
}

// ---- The command line ----

struct Declared {
    Declared(Command group, const char *name, const char *help, int (*run)(const Args &))
        : command(group.command(name, help))
    {
        add_client_options(command, *args);
        add_namespace_option(command, *args);
        if (run != list && run != ack && run != retry) {
            command.option("STREAM", args->stream, "its name: a-z, 0-9 and _").required();
        }
        command.run(run, args);
    }
    template <typename T>
    void option(const char *name, Given<T> &field, const char *type, const char *about)
    {
        command.option(name, field.value, about).given(field.is_given).type(type);
    }

    std::shared_ptr<Args> args = std::make_shared<Args>();
    Command command;
};

void add_for_streams(Command group)
{
    Declared it(group, "create", "create a stream, or change its settings", create);
    it.option("--keep", it.args->time, "TIME",
              "keep messages for this time or forever, and until all consumers have "
              "acknowledged them (default: 7d)");
    it.option("--max-messages", it.args->max_messages, "N",
              "keep at most so many, acknowledged or not (default: 0, no limit)");
    it = {group, "list", "list the streams", list};
    it = {group, "show", "show a stream, and the lag of its consumers", show};
    it = {group, "capture", "append the row changes of tables to a stream", capture};
    it.command.option("TABLE", it.args->words, "tables of the same namespace").required();
    it.command.flag("--drop", it.args->drop, "stop capturing these tables");
    it = {group, "trim", "delete old messages now", trim};
    it.option("--keep", it.args->time, "TIME",
              "keep the messages of this time (default: the setting of the stream)");
    it = {group, "drop", "delete a stream with its messages and consumers", drop};
}

void add_for_messages(Command group)
{
    Declared it(group, "append", "append a message", append);
    it.command.option("PAYLOAD", it.args->payload.value, "text, or - for stdin")
        .given(it.args->payload.is_given);
    it.command.option("--topic", it.args->topic, "a label for the readers");
    it.command.option("--id", it.args->id, "append nothing if the stream has this id")
        .warn_if_empty();
    it.command.flag("--lines", it.args->lines, "append each line of stdin as it arrives");
    it = {group, "read", "print the messages in order", read};
    it.command
        .option("--after", it.args->after,
                "a position, the number of a message, or now (default: read all)")
        .type("POSITION");
    it.command.flag("--follow", it.args->follow, "wait for new messages at the end");
    it.command.option("--count", it.args->count, "stop after N messages")
        .range(1, 1000000000)
        .type("N");
}

void add_for_consumers(Command group)
{
    Declared it(group, "consumer", "create a consumer, or change its settings", consumer);
    it.command.option("CONSUMER", it.args->consumer, "its name").required();
    it.option("--from", it.args->from, "first|new",
              "a new consumer gets all messages, or only new ones (default: first)");
    it.option("--ack-wait", it.args->time, "TIME",
              "a taken message returns after this time (default: 30s)");
    it.option("--attempts", it.args->attempts, "N",
              "after so many, a message goes to STREAM_dead; 0: never (default: 5)");
    it.option("--max-pending", it.args->max_pending, "N",
              "messages that are out at a time; 1 keeps the order (default: 1000)");
    it.command.flag("--drop", it.args->drop, "remove the consumer");
    it = {group, "take", "take messages, and print them with their receipts", take};
    it.command.option("CONSUMER", it.args->consumer, "a consumer of the stream")
        .required();
    it.command.option("--count", it.args->count, "take at most N messages (default: 1)")
        .range(1, DEBROS_STREAM_BATCH_MAX)
        .type("N");
    it.option("--wait", it.args->time, "TIME", "wait so long for the first message");
    it = {group, "ack", "acknowledge messages: all of them, or none", ack};
    it.command.option("RECEIPT", it.args->words, "from `stream take`").required();
    it = {group, "retry", "give messages back, or keep them for longer", retry};
    it.command.option("RECEIPT", it.args->words, "from `stream take`").required();
    it.option("--in", it.args->time, "TIME", "they return after this time (default: 0s)");
}

} // namespace

void add_commands(Command app)
{
    Command group = app.group("stream", "messages that last, consumers, and row changes");
    add_for_streams(group);
    add_for_messages(group);
    add_for_consumers(group);
}

} // namespace cli::cmd_stream
