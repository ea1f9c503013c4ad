// pubsub: publish and subscribe.
#include "commands/commands.hpp"
#include "errors.hpp"
#include "files.hpp"
#include "output/output.hpp"
#include "output/terminal.hpp"
#include "process/signals.hpp"
#include "seal_options.hpp"
#include "session.hpp"
#include "stdin_lines.hpp"

#include <algorithm>
#include <iostream>
#include <memory>
#include <sstream>
#include <thread>

namespace cli::cmd_pubsub
{
namespace
{

constexpr std::size_t message_max = 1044480;
constexpr std::size_t posts_max = 1024; // that are published together

const std::string not_given(1, '\0'); // an operand cannot contain a NUL

struct Args : SealOptions {
    std::string topic;
    std::string message = not_given;
    bool lines = false;
    bool raw = false;
    std::uint32_t count = 0; // 0: no limit
    std::vector<std::string> headers;
    std::string duration;
    std::uint32_t last = 0;
    std::string since;
    std::string group;
    std::string member;
    std::string reply;
    std::string peer;
};

std::string read_message(const Args &args)
{
    return read_operand(args.message, message_max,
                        "a message has at most 1,044,480 bytes");
}

std::vector<debros::Header> parse_headers(const std::vector<std::string> &texts)
{
    std::vector<debros::Header> headers;
    for (const auto &text : texts) {
        size_t end = text.find('=');
        if (end == text.npos || end == 0) {
            throw UsageError("--header " + text + ": write NAME=VALUE");
        }
        headers.push_back({text.substr(0, end), text.substr(end + 1)});
    }
    return headers;
}

// For example "for 2 other nodes or clients and 1 subscription of the node itself"
std::string describe(const debros::Reached &reached, const std::string &topic)
{
    std::vector<std::string> takers;
    if (reached.peers > 0) {
        takers.push_back(std::to_string(reached.peers) + " other " +
                         (reached.peers == 1 ? "node or client" : "nodes or clients"));
    }
    if (reached.subscribers > 0) {
        takers.push_back(plural(reached.subscribers, "subscription") +
                         " of the node itself");
    }
    if (takers.empty()) {
        return "there is no subscription to " + topic;
    }
    return "for " + takers.front() + (takers.size() > 1 ? " and " + takers.back() : "");
}

void tell(const Args &args, const debros::Reached &reached, std::uint64_t messages)
{
    Format format = parse_format(args.format);
    if (format == Format::table) {
        std::cerr << "published: "
                  << (args.lines ? plural(messages, "message")
                                 : describe(reached, args.topic))
                  << "\n";
        return;
    }
    Sheet record{{"topic", "subscribers", "peers"},
                 {debros::Value(args.topic), integer(reached.subscribers),
                  integer(reached.peers)}};
    if (args.lines) {
        record.columns.push_back("messages");
        record.cells.push_back(integer(messages));
    }
    write_stdout(render_record(format, record));
}

// While the subscribers are too far behind, reading lines waits, as in any pipe.
debros::Reached publish_in_time(debros::Pubsub &pubsub,
                                const std::vector<debros::Post> &posts,
                                std::chrono::milliseconds patience)
{
    const std::chrono::milliseconds pause{20};
    for (;; patience -= pause) {
        auto reached = pubsub.publish(posts).wait();
        if (reached || reached.error().err() != DEBROS_EBUSY || patience.count() <= 0) {
            return std::move(reached).value();
        }
        std::this_thread::sleep_for(pause);
    }
}

int publish_lines(const Args &args)
{
    if (args.message != not_given && args.message != "-") {
        throw UsageError("--lines reads the messages from stdin: omit MESSAGE");
    }
    const debros::Post like{args.topic, "", parse_headers(args.headers)};
    auto patience = client_settings(args).request_timeout;
    Session session(args);
    auto pubsub = args.pubsub(session);
    StdinLines input(message_max);
    debros::Reached all{};
    std::uint64_t messages = 0;
    for (std::vector<std::string> lines; input.next(lines, posts_max, message_max);) {
        std::vector<debros::Post> posts(lines.size(), like);
        for (std::size_t i = 0; i < lines.size(); i++) {
            posts[i].payload = std::move(lines[i]);
        }
        auto reached = publish_in_time(pubsub, posts, patience);
        all.subscribers += reached.subscribers;
        all.peers += reached.peers;
        messages += posts.size();
        set_done_so_far("published " + plural(messages, "line"));
    }
    tell(args, all, messages);
    return exit_done;
}

int publish(const Args &args)
{
    (void)parse_format(args.format);
    if (args.lines) {
        return publish_lines(args);
    }
    if (args.message == not_given) {
        throw UsageError("MESSAGE is missing: text, - for stdin, or --lines");
    }
    debros::Post post{args.topic, read_message(args), parse_headers(args.headers)};
    Session session(args);
    tell(args, args.pubsub(session).publish({post}).get(), 1);
    return exit_done;
}

const char *name_of(debros_event_type type)
{
    switch (type) {
    case DEBROS_EVENT_MESSAGE:
        return "message";
    case DEBROS_EVENT_GAP:
        return "gap";
    case DEBROS_EVENT_DROPPED:
        return "dropped";
    case DEBROS_EVENT_JOIN:
        return "presence.join";
    case DEBROS_EVENT_LEAVE:
        return "presence.leave";
    case DEBROS_EVENT_REFUSED:
        return "refused";
    case DEBROS_EVENT_CLOSED:
    default: // events about keys
        break;
    }
    return "closed";
}

Sheet sheet_of(const debros::Event &event)
{
    const debros::Message &m = event.message;
    List headers;
    for (const auto &header : m.headers) {
        headers.push_back(header.name + "=" + header.value);
    }
    return {{"event", "topic", "payload", "headers", "author", "session", "number",
             "time", "lost", "member"},
            {debros::Value(name_of(event.type)),
             debros::Value(m.topic.empty() ? event.presence.topic : m.topic),
             Bytes{m.payload}, headers, debros::Value(m.author),
             debros::Value(std::to_string(m.session)), integer(m.number),
             time_value(m.time), integer(event.count),
             debros::Value(event.presence.member)}};
}

// For people: prints a line for each message, and reports missing messages on stderr.
void print(const debros::Event &event)
{
    const debros::Message &m = event.message;
    if (event.type == DEBROS_EVENT_MESSAGE) {
        write_stdout(shown_line(m.topic + "  " + cell_text(Bytes{m.payload})) + "\n");
    } else if (event.type == DEBROS_EVENT_GAP) {
        std::cerr << plural(event.count, "message") << " on " << m.topic
                  << " lost on the way\n";
    } else if (event.type == DEBROS_EVENT_REFUSED) {
        std::cerr << "a message on " << m.topic << " was refused: " << event.detail
                  << "\n";
    } else if (event.type == DEBROS_EVENT_DROPPED) {
        std::cerr << plural(event.count, "message")
                  << " missing here: they arrived faster than they could be written\n";
    } else if (event.type == DEBROS_EVENT_JOIN || event.type == DEBROS_EVENT_LEAVE) {
        std::cerr << event.presence.member
                  << (event.type == DEBROS_EVENT_JOIN ? " is there\n" : " has left\n");
    }
}

// The column names are printed only once.
std::string without_names(const std::string &csv)
{
    return csv.substr(csv.find('\n') + 1);
}

// In a shell, a pattern such as orders* is an ordinary topic here, but rarely what the
// user wants.
void hint(const std::string &pattern)
{
    std::istringstream words(pattern);
    for (std::string word; std::getline(words, word, '.');) {
        if (word.size() > 1 && word.find_first_of("*>") != word.npos) {
            std::cerr << "note: in " << word
                      << " the * or > is an ordinary character; only as a whole word, as "
                         "in orders.*, it is a wildcard\n";
            return;
        }
    }
}

// The time limit has passed.
int finish(std::uint64_t missing)
{
    if (missing > 0) {
        throw Failure(exit_unavailable, "the time is over, but " +
                                            plural(missing, "message") +
                                            " did not arrive");
    }
    return exit_done;
}

debros::SubscribeOptions subscribe_options(const Args &args)
{
    debros::SubscribeOptions options;
    options.last = args.last;
    if (!args.since.empty()) {
        options.since = parse_duration(args.since, "--since");
    }
    options.group = args.group;
    options.member = args.member;
    options.presence = !args.member.empty();
    return options;
}

int subscribe(const Args &args)
{
    using Clock = std::chrono::steady_clock;
    Format format = parse_format(args.format);
    auto time = args.duration.empty()
                    ? std::chrono::milliseconds{0}
                    : parse_duration(args.duration, "DURATION", hundred_years);
    auto options = subscribe_options(args);
    end_without_reader();
    Session session(args);
    auto pubsub = args.pubsub(session);
    auto subscription = pubsub.subscribe(args.topic, options).get();
    auto end = Clock::now() + time;
    bool is_first = true;
    std::uint32_t messages = 0;
    exit_quietly_on_interrupt();
    std::cerr << "subscribed to " << args.topic
              << (args.duration.empty() ? "; Ctrl-C stops it" : "") << "\n";
    if (!args.raw) {
        hint(args.topic);
    }
    for (;;) {
        auto left =
            std::chrono::duration_cast<std::chrono::milliseconds>(end - Clock::now());
        if (!args.duration.empty() && left.count() <= 0) {
            return finish(args.count - std::min(args.count, messages));
        }
        auto event = subscription.next(
            args.duration.empty()
                ? std::chrono::milliseconds{-1}
                : std::min(left, std::chrono::milliseconds{std::chrono::hours{1}}));
        if (!event) {
            continue;
        }
        if (event->type == DEBROS_EVENT_CLOSED) {
            throw Failure(exit_code(event->status),
                          "the subscription has ended: " + event->detail);
        }
        if (event->type == DEBROS_EVENT_MESSAGE && !args.reply.empty() &&
            !event->message.reply_to.empty()) {
            pubsub.publish(event->message.reply_to, args.reply).get();
        }
        if (format == Format::table) {
            print(*event);
        } else {
            std::string text = render_record(format, sheet_of(*event));
            write_stdout(is_csv(format) && !is_first ? without_names(text) : text);
        }
        is_first = false;
        messages += event->type == DEBROS_EVENT_MESSAGE;
        if (args.count != 0 && messages == args.count) {
            return exit_done;
        }
    }
}

int ask(const Args &args)
{
    Format format = parse_format(args.format);
    std::string question = read_message(args);
    Session session(args);
    debros::Event answer{DEBROS_EVENT_MESSAGE, {}, 0, 0, ""};
    answer.message = args.pubsub(session).ask(args.topic, question).get();
    if (format == Format::table) {
        write_stdout(cell_text(Bytes{answer.message.payload}) + "\n");
    } else {
        write_stdout(render_record(format, sheet_of(answer)));
    }
    return exit_done;
}

int topics(const Args &args)
{
    Format format = parse_format(args.format);
    Session session(args);
    Sheet sheet{{"topic", "group", "peers"}, {}};
    for (const auto &topic : args.pubsub(session).topics().get()) {
        sheet.cells.insert(sheet.cells.end(),
                           {debros::Value(topic.pattern), debros::Value(topic.group),
                            integer(topic.peers)});
    }
    write_stdout(render(format, sheet));
    return exit_done;
}

int peers(const Args &args)
{
    Format format = parse_format(args.format);
    Session session = Session::with_this_node(args);
    Sheet sheet{{"id", "agent", "topics", "accepted", "refused", "dropped"}, {}};
    for (const auto &p :
         session.node().ns(DEBROS_RAW_TOPICS).pubsub().gossip_peers().get()) {
        sheet.cells.insert(sheet.cells.end(),
                           {debros::Value(p.id), debros::Value(p.agent),
                            integer(p.topics), integer(p.accepted), integer(p.refused),
                            integer(p.dropped)});
    }
    write_stdout(render(format, sheet));
    return exit_done;
}

int admit(const Args &args)
{
    Session session(args);
    session.node().grant(DEBROS_RAW_TOPICS, "reader,publisher", args.peer).get();
    std::cerr << args.peer << " may subscribe and publish on raw topics\n";
    return exit_done;
}

int dismiss(const Args &args)
{
    Session session(args);
    session.node().revoke(DEBROS_RAW_TOPICS, args.peer).get();
    std::cerr << args.peer << " has lost its roles for raw topics\n";
    return exit_done;
}

// Runs a command in the namespace that --raw or -n selects.
template <int (*function)(const Args &)> int with_raw(const Args &given)
{
    Args args = given;
    if (args.raw && args.ns != Options{}.ns) {
        throw UsageError("raw topics have no namespace: omit -n or --raw");
    }
    args.ns = args.raw ? DEBROS_RAW_TOPICS : args.ns;
    return function(args);
}

using Function = int (*)(const Args &);

Command add(Command group, const char *name, const char *help, Function function,
            std::shared_ptr<Args> &args)
{
    args = std::make_shared<Args>();
    Command command = group.command(name, help);
    add_client_options(command, *args);
    add_namespace_option(command, *args);
    if (function != ask) {
        command.flag("--raw", args->raw,
                     "use the topics that are shared with other libp2p programs");
    }
    add_seal_option(command, *args);
    command.run(function, args);
    return command;
}

void add_for_peers(Command group, const char *name, const char *help, Function function)
{
    auto args = std::make_shared<Args>();
    Command command = group.command(name, help);
    add_client_options(command, *args);
    if (function != peers) {
        command.option("PEER_ID", args->peer, "the peer id of the program").required();
    }
    command.run(function, args);
}

} // namespace

void add_commands(Command app)
{
    std::shared_ptr<Args> args;
    Command group = app.group("pubsub", "publish and subscribe to messages");
    Command command =
        add(group, "publish", "publish a message on a topic", with_raw<publish>, args);
    command
        .option("TOPIC", args->topic,
                "words with dots between them, for example orders.eu.new")
        .required();
    command.option("MESSAGE", args->message, "text, or - for stdin");
    command.flag("--lines", args->lines, "publish each line of stdin as it arrives");
    command.option("--header", args->headers, "a header of the message: NAME=VALUE");
    command = add(group, "subscribe", "print the messages that match a pattern",
                  with_raw<subscribe>, args);
    command
        .option("PATTERN", args->topic,
                "a topic; * stands for one word, > at the end for one or more words")
        .required();
    command.option("DURATION", args->duration,
                   "stop after this time, for example 30s or 10m");
    command.option("--count", args->count, "stop after N messages")
        .range(1, 1000000000)
        .type("N");
    command.option("--last", args->last, "replay the last N messages")
        .range(1, 16384)
        .type("N");
    command
        .option("--since", args->since,
                "replay the messages of this time, for example 5m")
        .type("TIME")
        .warn_if_empty();
    command
        .option("--group", args->group,
                "a queue group: each message goes to one subscriber of the group")
        .warn_if_empty();
    command.option(
        "--member", args->member,
        "announce this subscription with this name, and show others that do so");
    command.option("--reply", args->reply, "send this text as the reply to each request")
        .warn_if_empty();
    command = add(group, "ask", "send a request and print the first reply", ask, args);
    command.option("TOPIC", args->topic, "the topic of the request").required();
    command.option("MESSAGE", args->message, "text, or - for stdin").required();
    add(group, "topics", "list all subscriptions of the cluster", with_raw<topics>, args);
    add_for_peers(group, "peers", "list the other libp2p programs at this member", peers);
    add_for_peers(group, "admit", "let another libp2p program use the raw topics", admit);
    add_for_peers(group, "dismiss", "take the raw topics away from such a program",
                  dismiss);
}

} // namespace cli::cmd_pubsub
