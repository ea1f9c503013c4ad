/* A name in the folder groups/. Only one name stands for the folder of a replica. */
#include <string.h>

#include "base/check.h"
#include "fuzz.h"
#include "runtime/replicas/folders.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char name[DBR_PATH_MAX] = "";
    char path[DBR_PATH_MAX];
    struct dbr_replica_info info;
    if (size == 0 || size >= sizeof(name)) {
        return 0;
    }
    memcpy(name, data, size);
    if (dbr_replica_folders_parse(&info, name)) {
        dbr_replica_folder_path(path, info.group, info.number);
        const char *own = strchr(path, '/') + 1;
        dbr_assert(strncmp(name, own, strlen(own)) == 0);
        dbr_assert((strcmp(name, own) == 0) == (info.state == DBR_REPLICA_STARTING));
    }
    return 0;
}
