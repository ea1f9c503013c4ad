// The text of server-sent events (HTML, section 9.2). The data of each event is one JSON
// object in one line, so nothing that users have stored can begin a field.
#pragma once
#include "gateway/http/json_writer.hpp"

#include <string>
#include <string_view>

namespace gateway::rest
{

class EventWriter
{
  public:
    // Returns the writer for the members of the data. `id` can be empty.
    static JsonWriter begin(std::string &out, const char *name, std::string_view id);
    static void end(std::string &out);
    // Ends the event with the member NAME or NAME_base64. Large bytes are only begun, and
    // must stay valid while there is a rest.
    void end_with(std::string &out, std::string_view name, std::string_view bytes);

    std::string_view rest() const
    {
        return rest_;
    }
    // Appends the next slice of the rest, and after the last one the end of the event.
    void write_slice(std::string &out);
    // Continues with a copy of the rest, or with none.
    void replace_rest(std::string_view copy)
    {
        rest_ = copy;
    }

  private:
    std::string_view rest_;
    bool is_text_ = false;
};

} // namespace gateway::rest
