#include "archive/bucket.hpp"

#include "archive/folder_bucket.hpp"
#include "archive/s3_bucket.hpp"
#include "errors.hpp"

#include <cstdlib>

namespace cli::archive
{

std::unique_ptr<Bucket> open_bucket(const std::string &url)
{
    if (url.rfind(s3::scheme, 0) == 0) {
#ifdef HAVE_S3
        return s3::open(s3::locate(url, std::getenv));
#else
        throw UsageError("this program lacks S3, because it was built without libcurl "
                         "and pugixml: use a folder, or a released program for Linux");
#endif
    }
    // A mistyped URL must not become a folder on this machine.
    if (url.empty() || url.substr(0, url.find('/')).find(':') != std::string::npos) {
        throw UsageError("'" + url +
                         "' is no place for an archive: give s3://BUCKET/PREFIX, or a "
                         "folder such as ./archive");
    }
    return open_folder_bucket(url);
}

} // namespace cli::archive
