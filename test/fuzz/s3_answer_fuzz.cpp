// The answers of an S3 server: a list has no empty name, and an error is one short line.
#include "archive/s3_answer.hpp"

#include "target.h"

#include <cstdlib>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    namespace s3 = cli::archive::s3;
    std::string body(reinterpret_cast<const char *>(data), size);
    s3::ListPage page = s3::parse_list(body).value_or(s3::ListPage());
    for (const s3::ListedObject &object : page.objects) {
        if (object.key.empty()) {
            std::abort();
        }
    }
    s3::Refusal refusal = s3::explain({400, body, body, ""}, {});
    if (refusal.exit == 0 || refusal.text.size() > 1000 ||
        refusal.text.find_first_of("\r\n\033") != std::string::npos) {
        std::abort();
    }
    return 0;
}
