#include "gateway/rest/event_writer.hpp"

#include "encoding.hpp"
#include "gateway/rest/limits.hpp"

#include <algorithm>

namespace gateway::rest
{

static_assert(event_slice_bytes % 3 == 0, "only the last slice of base64 has padding");

JsonWriter EventWriter::begin(std::string &out, const char *name, std::string_view id)
{
    if (!id.empty()) {
        out.append("id: ").append(id).append("\n");
    }
    out.append("event: ").append(name).append("\ndata: {");
    return JsonWriter(out);
}

void EventWriter::end(std::string &out)
{
    out += "}\n\n";
}

void EventWriter::end_with(std::string &out, std::string_view name,
                           std::string_view bytes)
{
    if (bytes.size() <= event_slice_bytes) {
        JsonWriter(out).bytes_member(name, bytes);
        end(out);
        return;
    }
    rest_ = bytes;
    is_text_ = cli::valid_utf8(bytes) == bytes.size();
    JsonWriter(out).key(std::string(name) + (is_text_ ? "" : "_base64"));
    out += '"';
}

void EventWriter::write_slice(std::string &out)
{
    std::size_t size = std::min(rest_.size(), event_slice_bytes);
    std::string quoted;
    if (is_text_) {
        while (size < rest_.size() &&
               (static_cast<unsigned char>(rest_[size]) & 0xC0U) == 0x80U) {
            size--; // a character stays whole
        }
        JsonWriter(quoted).text(rest_.substr(0, size));
    } else {
        JsonWriter(quoted).base64(rest_.substr(0, size));
    }
    out.append(quoted, 1, quoted.size() - 2);
    rest_.remove_prefix(size);
    if (rest_.empty()) {
        out += '"';
        end(out);
    }
}

} // namespace gateway::rest
