#include "completion.hpp"

#include "options.hpp"

#include <algorithm>

namespace cli
{
namespace
{

const char *const bash = R"(# bash completion of debros
_debros() {
    local word about
    COMPREPLY=()
    until ! IFS=$'\t' read -r word about; do
        case $word in
        :files) compopt -o filenames; mapfile -t COMPREPLY < <(compgen -f -- "$2") ;;
        :folders) compopt -o filenames; mapfile -t COMPREPLY < <(compgen -d -- "$2") ;;
        *) COMPREPLY+=("$word") ;;
        esac
    done < <("$1" completion words -- "${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null)
}
complete -F _debros debros
)";

const char *const zsh = R"(#compdef debros
_debros() {
    local word about
    local -a found
    until ! IFS=$'\t' read -r word about; do
        case $word in
        :files) _files; return ;;
        :folders) _files -/; return ;;
        *) found+=("${word//:/\\:}:$about") ;;
        esac
    done < <("$words[1]" completion words -- "${(@)words[2,CURRENT]}" 2>/dev/null)
    _describe debros found
}
compdef _debros debros
)";

const char *const fish = R"(# fish completion of debros
function __debros_complete
    set -l words (commandline -opc) (commandline -ct)
    set -l found ($words[1] completion words -- $words[2..-1] 2>/dev/null)
    string match -q ':*' -- $found
    and __fish_complete_path (commandline -ct)
    or printf '%s\n' $found
end
complete -c debros -f -a '(__debros_complete)'
)";

bool begins(const std::string &text, const std::string &begin)
{
    return text.compare(0, begin.size(), begin) == 0;
}

const DescribedOption *find_flag(const Described &command, const std::string &name)
{
    for (const auto &flag : command.flags) {
        for (const auto &one : flag.names()) {
            if (one == name) {
                return &flag;
            }
        }
    }
    return nullptr;
}

// Returns the known values for a type of argument.
std::vector<Candidate> values_of(const std::string &type)
{
    if (type == "FILE" || type == "PATH") {
        return {{complete_files, ""}};
    }
    if (begins(type, "DIR")) {
        return {{complete_folders, ""}};
    }
    std::vector<Candidate> all;
    for (const auto &word : known_values(type)) {
        all.push_back({word, ""});
    }
    return all;
}

// What the words so far mean.
struct Position {
    const Described *command;
    const DescribedOption *open = nullptr; // the next word is its value
    size_t operands = 0;
    bool only_operands = false; // after --
};

void walk(Position &place, const std::string &word)
{
    if (place.open) {
        place.open = nullptr;
        return;
    }
    if (!place.only_operands && word.size() > 1 && word[0] == '-') {
        place.only_operands = word == "--";
        const auto *flag = find_flag(*place.command, word);
        place.open = flag && !flag->type.empty() ? flag : nullptr;
        return;
    }
    for (const auto &next : place.command->commands) {
        if (next.name == word) {
            place.command = &next;
            return;
        }
    }
    place.operands++;
}

std::vector<Candidate> candidates(const Position &place, const std::string &last)
{
    std::vector<Candidate> all;
    const Described &command = *place.command;
    if (place.open) { // levels and formats of the log have other values
        bool is_log = begins(place.open->name, "--log");
        return is_log ? std::vector<Candidate>() : values_of(place.open->type);
    }
    if (!place.only_operands && begins(last, "-")) {
        for (const auto &flag : command.flags) {
            for (const auto &name : flag.names()) {
                if (begins(name, "--")) {
                    all.push_back({name, flag.about});
                }
            }
        }
        return all;
    }
    for (const auto &next : command.commands) {
        all.push_back({next.name, next.about});
    }
    const auto &operands = command.operands;
    if (all.empty() && !operands.empty()) {
        bool is_more = place.operands >= operands.size();
        if (!is_more || operands.back().is_many) {
            size_t at = is_more ? operands.size() - 1 : place.operands;
            return values_of(operands[at].name);
        }
    }
    return all;
}

} // namespace

std::vector<Candidate> complete(const Described &program, std::vector<std::string> words)
{
    // bash splits --output=json into three words.
    for (size_t i = 1; i < words.size(); i++) {
        if (words[i] == "=" && i + 1 < words.size()) {
            words.erase(words.begin() + static_cast<std::ptrdiff_t>(i));
        } else if (words[i] == "=") {
            words[i] = "";
        }
    }
    std::string last = words.empty() ? "" : words.back();
    Position place{&program};
    for (size_t i = 0; i + 1 < words.size(); i++) {
        walk(place, words[i]);
    }
    auto all = candidates(place, last);
    all.erase(std::remove_if(all.begin(), all.end(),
                             [&last](const Candidate &one) {
                                 return one.word[0] != ':' && !begins(one.word, last);
                             }),
              all.end());
    return all;
}

std::string completion_script(const std::string &shell)
{
    return shell == "bash" ? bash : shell == "zsh" ? zsh : shell == "fish" ? fish : "";
}

} // namespace cli
