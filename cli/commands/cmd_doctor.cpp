// cluster doctor: what is wrong, and the commands that mend it.
#include "commands/commands.hpp"
#include "doctor/diagnosis.hpp"
#include "doctor/facts.hpp"
#include "doctor/outage.hpp"
#include "errors.hpp"
#include "session.hpp"

#include <memory>
#include <thread>

namespace cli::cmd_doctor
{
namespace
{

constexpr std::chrono::milliseconds settle_time{5000}; // for an election
constexpr std::chrono::milliseconds look_again{500};

struct Args : Options {
    std::string wait;
};

const char *state_of(const doctor::Diagnosis &found)
{
    return found.is_down ? "unhealthy" : found.findings.empty() ? "healthy" : "degraded";
}

// All but the commands are comments, so a whole step can be pasted.
std::string steps_text(const debros::Survey &survey,
                       const std::vector<doctor::Step> &steps)
{
    MemberNames names = doctor::names_of(survey);
    std::string text;
    int number = 0;
    for (const doctor::Step &step : steps) {
        std::string place = names.word_for(step.member);
        auto addrs = doctor::member_of(survey, step.member).addrs;
        text += "  # " + std::to_string(++number) + ". on " +
                (place == step.member && !addrs.empty() ? addrs.front() : place) +
                (step.note.empty() ? "" : ": " + step.note) + "\n";
        text += step.can_lose.empty() ? "" : "  #    CAN LOSE " + step.can_lose + "\n";
        text += "  " + step.command + "\n";
    }
    return text;
}

std::string for_people(const debros::Survey &survey, const doctor::Diagnosis &found)
{
    std::string text = std::string(state_of(found)) + ": as " +
                       doctor::names_of(survey).word_for(survey.member) + " sees it";
    if (survey.groups.at(0).leader.empty()) {
        text += ", which has last heard a leader " + doctor::age_text(survey);
    }
    text += found.findings.empty() ? "\nAll members answer, and each group has a leader. "
                                     "`debros health` checks the machine of a member.\n"
                                   : "\n";
    for (const doctor::Finding &finding : found.findings) {
        text += "- " + finding.text + "\n";
    }
    if (!found.first.empty()) {
        text += "\nFirst start the machines again, or mend their network. This loses "
                "nothing:\n" +
                steps_text(survey, found.first);
    }
    if (!found.if_lost.empty()) {
        text +=
            "\nOnly if they are lost for ever: keep them off, and do this. Only marked "
            "steps can lose data:\n" +
            steps_text(survey, found.if_lost);
    }
    if (!found.first.empty() || !found.if_lost.empty()) {
        text += "\nIf a step fails, start the nodes that you have stopped, and run this "
                "command again.\n"
                "Without systemd, stop and start the node in your own way.\n";
    }
    return text;
}

debros::Value or_null(const std::string &text)
{
    return text.empty() ? debros::Value() : debros::Value(text);
}

Sheet findings_sheet(const doctor::Diagnosis &found)
{
    Sheet sheet{{"code", "group", "member", "text"}, {}};
    for (const doctor::Finding &f : found.findings) {
        sheet.cells.insert(sheet.cells.end(),
                           {debros::Value(f.code),
                            f.group ? integer(*f.group) : debros::Value(),
                            or_null(f.member), debros::Value(f.text)});
    }
    return sheet;
}

Sheet steps_sheet(const debros::Survey &survey, const std::vector<doctor::Step> &steps)
{
    Sheet sheet{{"action", "member", "command", "note", "can_lose", "name"}, {}};
    for (const doctor::Step &s : steps) {
        sheet.cells.insert(sheet.cells.end(),
                           {debros::Value(s.action), debros::Value(s.member),
                            debros::Value(s.command), or_null(s.note),
                            or_null(s.can_lose),
                            debros::Value(doctor::member_of(survey, s.member).name)});
    }
    return sheet;
}

std::string array_field(const char *name, const Sheet &sheet)
{
    std::string text = "," + json_string(name) + ":[";
    for (std::size_t row = 0; row < sheet.rows(); row++) {
        text += (row > 0 ? "," : "") + json_object(sheet, row);
    }
    return text + "]";
}

std::string for_programs(const debros::Survey &survey, const doctor::Diagnosis &found)
{
    return "{\"state\":" + json_string(state_of(found)) +
           ",\"member\":" + json_string(survey.member) +
           ",\"age_ms\":" + std::to_string(survey.age.count()) +
           ",\"is_older\":" + cell_json(survey.is_older) +
           array_field("findings", findings_sheet(found)) +
           array_field("first", steps_sheet(survey, found.first)) +
           array_field("if_lost", steps_sheet(survey, found.if_lost)) +
           array_field("replicas", doctor::last_known_groups(survey)) + "}\n";
}

int examine(const Args &args)
{
    Format format = parse_format(args.format);
    bool waits = !args.wait.empty();
    auto patience = waits ? parse_duration(args.wait, "--wait") : settle_time;
    Session session(args);
    auto end = std::chrono::steady_clock::now() + patience;
    debros::Survey survey = doctor::take_survey(session.node()).value();
    doctor::Diagnosis found = doctor::diagnose(survey);
    while ((waits ? found.is_down : found.is_unsettled) &&
           std::chrono::steady_clock::now() < end) {
        std::this_thread::sleep_for(look_again);
        survey = doctor::take_survey(session.node()).value();
        found = doctor::diagnose(survey);
    }
    bool has_waited = waits && !found.is_down;
    if (format == Format::json || format == Format::jsonl) {
        write_stdout(for_programs(survey, found));
    } else if (format != Format::table) {
        write_stdout(render(format, findings_sheet(found)));
    } else {
        write_stdout(has_waited ? "each group works\n" : for_people(survey, found));
    }
    if (found.is_down) {
        return exit_failed;
    }
    return has_waited || found.findings.empty() ? exit_done : exit_unavailable;
}

// As in `debros health`, the code 5 says that the cluster works. So no error may have it.
int run(const Args &args)
{
    auto code_of = [](int code) {
        return code == exit_unavailable ? int{exit_failed} : code;
    };
    try {
        return examine(args);
    } catch (const Failure &failure) {
        throw Failure(code_of(failure.code()), failure.what());
    } catch (const debros::Error &error) {
        throw Failure(code_of(exit_code(error.err())), describe(error));
    }
}

} // namespace

void add_commands(Command cluster)
{
    auto args = std::make_shared<Args>();
    Command command = cluster.command(
        "doctor", "say what is wrong, and print the commands that mend it");
    command
        .option("--wait", args->wait,
                "wait so long until each group works; then the exit code is 0")
        .type("TIME");
    add_client_options(command, *args);
    command.footer(
        "It changes nothing, and needs no majority. Exit codes: 0 healthy; 5 degraded, "
        "each group works; 1 a group does not work, or no member answers.");
    command.run(run, args);
}

} // namespace cli::cmd_doctor
