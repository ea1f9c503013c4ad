#include "member_names.hpp"

namespace cli
{
namespace
{

std::vector<debros::Member> members_or_none(debros::Node &client)
{
    auto members = client.members().wait();
    return members ? *members : std::vector<debros::Member>{};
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

MemberNames::MemberNames(debros::Node &client) : MemberNames(members_or_none(client))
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

std::string MemberNames::label(const std::string &id) const
{
    std::string word = word_for(id);
    return word == id ? id : word + " (" + id + ")";
}

Sheet with_names(const Sheet &sheet, const std::vector<std::string> &ids,
                 debros::Node &client)
{
    std::vector<debros::Member> members;
    if (!ids.empty()) {
        auto listed = client.members().timeout(std::chrono::seconds(1)).wait();
        members = listed ? *listed : members;
    }
    MemberNames names(members);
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
