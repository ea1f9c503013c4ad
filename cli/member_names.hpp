// The names of the members, for lists and messages that have only peer ids.
#pragma once
#include "output/output.hpp"

#include <debros/debros.hpp>

#include <map>
#include <string>
#include <vector>

namespace cli
{

class MemberNames
{
  public:
    explicit MemberNames(const std::vector<debros::Member> &members);
    // Asks the leader, or else the member itself, each for a second. If that fails,
    // nobody has a name.
    explicit MemberNames(debros::Node &client, bool may_have_leader = true);

    // "": it has none.
    std::string name_of(const std::string &id) const;
    // The id for a unique name. Any other text stays, and the member judges it.
    std::string id_of(const std::string &text) const;
    // For a command line: the name if it is unique, else the id.
    std::string word_for(const std::string &id) const;

  private:
    std::map<std::string, std::string> names_;
    std::multimap<std::string, std::string> ids_;
};

// Adds the last column `name`, for the peer id of each row.
Sheet with_names(const Sheet &sheet, const std::vector<std::string> &ids,
                 debros::Node &client);

} // namespace cli
