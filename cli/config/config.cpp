#include "config/config.hpp"

#include "config/config_value.hpp"
#include "errors.hpp"
#include "nearest.hpp"
#include "options.hpp"
#include "system.hpp"

#include <algorithm>

#include <unistd.h>

namespace cli
{
namespace
{

std::vector<std::string> split(const std::string &text, char separator)
{
    std::vector<std::string> parts;
    for (size_t at = 0; at <= text.size();) {
        size_t end = std::min(text.find(separator, at), text.size());
        size_t first = text.find_first_not_of(' ', at);
        if (first < end) {
            size_t last = text.find_last_not_of(' ', end - 1);
            parts.push_back(text.substr(first, last - first + 1));
        }
        at = end + 1;
    }
    return parts;
}

std::string joined(const std::vector<std::string> &items)
{
    std::string text;
    for (const auto &item : items) {
        text += (text.empty() ? "" : ", ") + item;
    }
    return text;
}

std::size_t place_of(const Setting &setting)
{
    return static_cast<std::size_t>(&setting - settings().data());
}

void throw_all(const std::vector<Problem> &problems)
{
    if (problems.size() == 1) {
        throw UsageError(to_text(problems[0]));
    }
    if (!problems.empty()) {
        std::string text =
            "the configuration has " + std::to_string(problems.size()) + " errors";
        for (const auto &problem : problems) {
            text += "\n  " + to_text(problem);
        }
        throw UsageError(text);
    }
}

// Each read_entry() converts a valid entry to the type of a member of debros::Config.
void read_entry(std::string &out, const Entry &entry)
{
    out = entry.text;
}

void read_entry(std::vector<std::string> &out, const Entry &entry)
{
    out = entry.items;
}

void read_entry(bool &out, const Entry &entry)
{
    out = entry.text == "true";
}

void read_entry(debros_log_level &out, const Entry &entry)
{
    out = read_log_level(entry.text).value_or(out);
}

void read_entry(std::chrono::milliseconds &out, const Entry &entry)
{
    out = entry.text.empty() ? out : duration_of(entry.text);
}

template <typename N> void read_entry(N &out, const Entry &entry)
{
    out = entry.text.empty() ? out : static_cast<N>(number_of(entry.text));
}

} // namespace

Configuration::Configuration()
{
    for (std::size_t k = 0; k < key_count; k++) {
        Entry entry;
        if (is_list(settings()[k])) {
            entry.items = split(settings()[k].fallback, ',');
        } else {
            entry.text = settings()[k].fallback;
        }
        entries_.push_back(std::move(entry));
    }
}

// Reports errors in a list and removes items that are skipped. `lines`: the lines of the
// items in a file.
void Configuration::put_list(const Setting &setting, Entry &entry,
                             const std::vector<unsigned> &lines)
{
    std::string path = std::string(setting.path) + ": ";
    std::vector<std::string> taken;
    for (size_t i = 0; i < entry.items.size(); i++) {
        const std::string &item = entry.items[i];
        Place place{entry.place.name, i < lines.size() ? lines[i] : entry.place.line};
        std::string no_quic = setting.kind == Kind::listen && is_quic(item)
                                  ? why_skipped(setting, item, entry.items.size())
                                  : "";
        if (!no_quic.empty()) {
            warnings_.push_back({place, path + item + " is skipped: " + no_quic});
        } else if (setting.kind == Kind::peers && is_placeholder(item)) {
            warnings_.push_back(
                {place,
                 path + item + " is skipped: it has a placeholder instead of a peer id"});
        } else {
            std::string why = value_error(setting, item);
            if (!why.empty()) {
                problems_.push_back({place, path + why});
            }
            taken.push_back(item);
        }
    }
    if (setting.kind == Kind::listen && taken.empty()) {
        problems_.push_back(
            {entry.place,
             path + "there is no usable address: add one such as /ip4/0.0.0.0/tcp/4001"});
    }
    if (taken.size() > setting.max) {
        problems_.push_back(
            {entry.place, path + std::to_string(taken.size()) +
                              (setting.kind == Kind::texts ? " items" : " addresses") +
                              ", at most " + std::to_string(setting.max)});
    }
    entry.items = std::move(taken);
}

static bool seems_elsewhere(const std::string &path)
{
    return path.rfind("~/", 0) == 0 || (path[0] != '/' && path.find("://") != path.npos);
}

// Stores a value and reports errors in it.
void Configuration::put(const Setting &setting, Entry entry,
                        const std::vector<unsigned> &lines)
{
    if (is_list(setting)) {
        put_list(setting, entry, lines);
    } else {
        entry.text = plain_value(setting, entry.text);
        std::string why = value_error(setting, entry.text);
        // Earlier versions accepted any value of this key.
        if (!why.empty() && place_of(setting) == static_cast<size_t>(Key::rqlite_port)) {
            warnings_.push_back(
                {entry.place, std::string(setting.path) + ": ignored; " + why});
            entry.text.clear();
        } else if (!why.empty()) {
            problems_.push_back({entry.place, std::string(setting.path) + ": " + why});
        } else if (setting.kind == Kind::path && seems_elsewhere(entry.text)) {
            const char *text = ": this path is below the working directory, because a "
                               "URL or ~ has no meaning here: begin it with /";
            warnings_.push_back({entry.place, setting.path + std::string(text)});
        }
    }
    entries_[place_of(setting)] = std::move(entry);
}

void Configuration::put_text(const Setting &setting, const std::string &text,
                             Source source, const std::string &name)
{
    Entry entry;
    entry.source = source;
    entry.place = {name};
    if (is_list(setting)) {
        entry.items = split(text, ',');
    } else {
        entry.text = text;
    }
    put(setting, std::move(entry), {});
}

// An empty value selects the default.
void Configuration::put_file(const FileValue &value, const std::string &name)
{
    const Setting &setting = *find_setting(value.path);
    if (setting.use != Use::works || value.empty) {
        return;
    }
    Entry entry{value.text, value.items, Source::file, {name, value.line}};
    // on one line, as in environment variables
    if (is_list(setting) && !value.text.empty()) {
        entry.items = split(value.text, ',');
    }
    put(setting, std::move(entry), value.lines);
}

void Configuration::add_file(std::string_view text, const std::string &name)
{
    Scan file = scan_config(text, name);
    auto begin = static_cast<std::ptrdiff_t>(problems_.size());
    problems_.insert(problems_.end(), file.problems.begin(), file.problems.end());
    for (const auto &value : file.values) {
        put_file(value, name);
    }
    std::stable_sort(
        problems_.begin() + begin, problems_.end(),
        [](const Problem &a, const Problem &b) { return a.place.line < b.place.line; });
    warn_of_others(file.values, name);
}

// Keys of the original program that have no effect here. There is one warning for each
// reason, however many keys have it.
void Configuration::warn_of_others(const std::vector<FileValue> &values,
                                   const std::string &name)
{
    std::vector<std::pair<std::string, Problem>> said;
    for (const auto &value : values) {
        const Setting &setting = *find_setting(value.path);
        if (setting.use == Use::works || value.empty) {
            continue;
        }
        Problem *same = nullptr;
        for (auto &[why, warning] : said) {
            same = why == setting.about ? &warning : same;
        }
        if (same) {
            same->text += ", " + value.path;
        } else {
            said.push_back({setting.about, {{name, value.line}, value.path}});
        }
    }
    for (auto &[why, warning] : said) {
        warning.text += ": ignored; " + why;
        warnings_.push_back(warning);
    }
}

void Configuration::add_environment(const Getenv &get,
                                    const std::vector<std::string> &names)
{
    for (std::size_t k = 0; k < key_count; k++) {
        const Setting &setting = settings()[k];
        std::string variable = variable_of(setting);
        std::string text = get(variable.c_str());
        if (text.empty() && setting.alias) {
            variable = setting.alias;
            text = get(setting.alias);
        }
        if (text.empty()) {
            continue;
        }
        bool shared = setting.alias && variable == setting.alias;
        if (shared && setting.kind == Kind::level && !read_log_level(text)) {
            warnings_.push_back({{variable}, unknown_log_level(text)});
        } else {
            put_text(setting, text, Source::environment, variable);
        }
    }
    warn_of_variables(get, names);
}

// Finds variables of the original program and misspelled ones. Other variables may begin
// the same way for a good reason (for example DEBROS_NODE_SERVICE_HOST on a container
// platform), so this is not an error.
void Configuration::warn_of_variables(const Getenv &get,
                                      const std::vector<std::string> &names)
{
    std::vector<std::string> known;
    for (const auto &setting : settings()) {
        if (setting.use == Use::works) {
            known.push_back(variable_of(setting));
        }
    }
    for (const auto &name : names) {
        if (name.rfind("DEBROS_", 0) != 0 || name.find('_', 7) == name.npos ||
            std::find(known.begin(), known.end(), name) != known.end()) {
            continue;
        }
        std::string near = nearest(name, known);
        if (!near.empty()) {
            warnings_.push_back(
                {{name}, "an unknown variable: did you mean " + near + "?"});
        }
    }
    if (!get("BOOTSTRAP_PORT").empty()) {
        warnings_.push_back(
            {{"BOOTSTRAP_PORT"}, "ignored; an address contains its port"});
    }
    if (!get("ENVIRONMENT").empty()) {
        warnings_.push_back(
            {{"ENVIRONMENT"}, "ignored; --config names the file of an environment"});
    }
}

void Configuration::set(Key key, const std::string &text, const std::string &flag)
{
    put_text(setting(key), text, Source::flag, flag);
}

void Configuration::set(Key key, const std::vector<std::string> &items,
                        const std::string &flag)
{
    put(setting(key), Entry{"", items, Source::flag, {flag}}, {});
}

void Configuration::assign(const std::string &text)
{
    size_t equals = text.find('=');
    std::string path = text.substr(0, equals);
    const Setting *setting = find_setting(path);
    if (equals == text.npos) {
        problems_.push_back({{"--set"}, path + ": takes KEY=VALUE"});
    } else if (!setting) {
        problems_.push_back({{"--set"}, path + ": unknown key" + suggest_key(path)});
    } else if (setting->use != Use::works) {
        warnings_.push_back({{"--set"}, path + ": ignored; " + setting->about});
    } else if (equals + 1 == text.size()) { // selects the default
        Entry entry = Configuration().entries_[place_of(*setting)];
        entry.source = Source::flag;
        entry.place = {"--set"};
        entries_[place_of(*setting)] = entry;
    } else {
        put_text(*setting, text.substr(equals + 1), Source::flag, "--set");
    }
}

// Values that are valid but contradict each other.
std::vector<Problem> Configuration::misfits() const
{
    const Entry &low = entry(Key::low_water), &high = entry(Key::high_water);
    bool known = value_error(setting(Key::low_water), low.text).empty() &&
                 value_error(setting(Key::high_water), high.text).empty();
    if (!known || number_of(low.text) <= number_of(high.text)) {
        return {};
    }
    const Entry &blamed = low.source == Source::fallback ? high : low;
    return {{blamed.place, std::string(setting(Key::low_water).path) + ": " + low.text +
                               " is above " + setting(Key::high_water).path + ", " +
                               high.text}};
}

void Configuration::check() const
{
    std::vector<Problem> found = problems_;
    for (const auto &problem : misfits()) {
        found.push_back(problem);
    }
    throw_all(found);
}

void Configuration::check_client() const
{
    std::vector<Problem> found;
    for (const auto &problem : problems_) {
        for (const auto &setting : settings()) {
            if (setting.for_command &&
                problem.text.rfind(std::string(setting.path) + ": ", 0) == 0) {
                found.push_back(problem);
            }
        }
    }
    throw_all(found);
}

void Configuration::fill(debros::Config &out, bool Setting::*is_used) const
{
    auto find = [&](std::string_view name) -> const Entry * {
        for (const auto &setting : settings()) {
            if (setting.*is_used && name == setting.name) {
                return &entries_[place_of(setting)];
            }
        }
        return nullptr;
    };
    debros::detail::for_each_setting([&](const char *name, auto member, auto...) {
        if (const Entry *found = find(name)) {
            read_entry(out.*member, *found);
        }
    });
}

ClientSettings Configuration::client() const
{
    ClientSettings out;
    fill(out, &Setting::for_command);
    // Without a setting, the library chooses the time limit for requests.
    if (entry(Key::request_timeout).source == Source::fallback) {
        out.request_timeout = {};
    }
    return out;
}

NodeSettings Configuration::node() const
{
    NodeSettings out;
    fill(out, &Setting::for_node);
    out.listen_given = entry(Key::listen).source != Source::fallback;
    out.invite_by_flag = entry(Key::invite).source == Source::flag;
    out.log_json = entry(Key::log_format).text == "json";
    out.log_file = entry(Key::log_file).text;
    return out;
}

std::chrono::milliseconds time_to_start(std::chrono::milliseconds request_timeout,
                                        std::chrono::milliseconds connect_timeout)
{
    // The connection's own timeout gives a better message than the timeout of the start,
    // so it must come first.
    const std::chrono::milliseconds margin{1000}, longest{UINT32_MAX};
    debros_config library;
    debros_config_default(&library);
    if (request_timeout.count() == 0) {
        request_timeout = std::chrono::milliseconds(library.request_timeout);
    }
    return connect_timeout.count() == 0
               ? request_timeout
               : std::min(longest, std::max(request_timeout, connect_timeout + margin));
}

std::string shown_value(const Setting &setting, const Entry &entry)
{
    if (is_list(setting)) {
        return joined(entry.items);
    }
    bool is_secret = setting.secret || debros::is_key_text(entry.text);
    return is_secret && !entry.text.empty() ? "(not shown)"
                                            : debros::hide_secrets(entry.text);
}

std::vector<std::string> environment_names()
{
    std::vector<std::string> names;
    for (char **at = environ; at && *at; at++) {
        std::string text = *at;
        names.push_back(text.substr(0, text.find('=')));
    }
    return names;
}

} // namespace cli
