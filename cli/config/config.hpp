// The configuration of a node. Flags override the environment, which overrides the file,
// which overrides the defaults. All values are checked, and each knows its source.
#pragma once
#include "config/config_keys.hpp"
#include "config/config_scan.hpp"

#include <debros/debros.hpp>

#include <functional>
#include <string>
#include <vector>

namespace cli
{

enum class Source { fallback, file, environment, flag };

struct Entry {
    std::string text; // for a single value; "": none
    std::vector<std::string> items; // for a list
    Source source = Source::fallback;
    Place place{"default"};
};

// How a command finds members and sends requests; validated. 0 means not configured: each
// caller has its own default.
using ClientSettings = debros::Config;

// All settings that `debros node` needs; validated.
struct NodeSettings : debros::Config {
    bool listen_given = false; // it is not the default
    bool invite_by_flag = false;
    bool log_json = false;
    std::string log_file; // "": stderr
};

// Reads an environment variable; "" when it is not set.
using Getenv = std::function<std::string(const char *)>;

class Configuration
{
  public:
    Configuration(); // starts with the defaults

    // Later calls override earlier ones: call them in this order. problems() collects the
    // errors.
    void add_file(std::string_view text, const std::string &name);
    void add_environment(const Getenv &get, const std::vector<std::string> &names);
    void set(Key key, const std::string &text, const std::string &flag);
    void set(Key key, const std::vector<std::string> &items, const std::string &flag);
    // For --set: "node.max_connections=50".
    void assign(const std::string &text);

    const Entry &entry(Key key) const
    {
        return entries_[static_cast<std::size_t>(key)];
    }
    const std::vector<Problem> &problems() const
    {
        return problems_;
    }
    const std::vector<Problem> &warnings() const
    {
        return warnings_;
    }

    // Throws UsageError with all problems. When there are none, the values also fit
    // together.
    void check() const;
    // The same, but only for the keys that client() reads.
    void check_client() const;
    // Call it after check().
    NodeSettings node() const;
    // Call it after check() or check_client().
    ClientSettings client() const;

  private:
    void fill(debros::Config &out, bool Setting::*is_used) const;
    void put(const Setting &setting, Entry entry, const std::vector<unsigned> &lines);
    void put_list(const Setting &setting, Entry &entry,
                  const std::vector<unsigned> &lines);
    void put_text(const Setting &setting, const std::string &text, Source source,
                  const std::string &name);
    void put_file(const FileValue &value, const std::string &name);
    std::vector<Problem> misfits() const;
    void warn_of_others(const std::vector<FileValue> &values, const std::string &name);
    void warn_of_variables(const Getenv &get, const std::vector<std::string> &names);

    std::vector<Entry> entries_;
    std::vector<Problem> problems_;
    std::vector<Problem> warnings_;
};

// The time limit for a start, so that it does not cut off a longer connect_timeout; 0:
// the library's limit.
std::chrono::milliseconds time_to_start(std::chrono::milliseconds request_timeout,
                                        std::chrono::milliseconds connect_timeout);

// For people; "" for no value, "(not shown)" for a secret.
std::string shown_value(const Setting &setting, const Entry &entry);

// The names of all environment variables of this process.
std::vector<std::string> environment_names();

} // namespace cli
