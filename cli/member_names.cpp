#include "member_names.hpp"

namespace cli
{
namespace
{

constexpr std::chrono::seconds names_patience{1};

std::vector<debros::Member> members_or_none(debros::Node &client, bool may_have_leader)
{
    std::vector<debros::Member> members;
    if (may_have_leader) {
        auto listed = client.members().timeout(names_patience).wait();
        if (listed || listed.error().err() == DEBROS_EACCES) {
            return listed ? *listed : members;
        }
    }
    if (auto survey = client.survey().timeout(names_patience).wait()) {
        for (const auto &known : survey->members) {
            debros::Member &member = members.emplace_back();
            member.id = known.id;
            member.name = known.name;
        }
    }
    return members;
}

} // namespace

MemberNames::MemberNames(const std::vector<debros::Member> &members)
{
    for (const auto &member : members) {
        if (!member.name.empty()) {
            names_.emplace(member.id, member.name);
            ids_.emplace(member.name, member.id);
        }
    }
}

MemberNames::MemberNames(debros::Node &client, bool may_have_leader)
    : MemberNames(members_or_none(client, may_have_leader))
{
}

std::string MemberNames::name_of(const std::string &id) const
{
    auto found = names_.find(id);
    return found != names_.end() ? found->second : "";
}

std::string MemberNames::id_of(const std::string &text) const
{
    return ids_.count(text) == 1 ? ids_.find(text)->second : text;
}

std::string MemberNames::word_for(const std::string &id) const
{
    std::string name = name_of(id);
    return ids_.count(name) == 1 ? name : id;
}

Sheet with_names(const Sheet &sheet, const std::vector<std::string> &ids,
                 debros::Node &client)
{
    MemberNames names =
        ids.empty() ? MemberNames(std::vector<debros::Member>()) : MemberNames(client);
    Sheet named{sheet.columns, {}};
    named.columns.emplace_back("name");
    for (size_t row = 0; row < sheet.rows(); row++) {
        for (size_t column = 0; column < sheet.columns.size(); column++) {
            named.cells.push_back(sheet.at(row, column));
        }
        named.cells.emplace_back(debros::Value(names.name_of(ids.at(row))));
    }
    return named;
}

} // namespace cli
