/* Temporary folders, on each system. Paths are in UTF-8. */
#ifndef DBR_TEST_FOLDER_H
#define DBR_TEST_FOLDER_H

#include <stddef.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Creates an empty one in TMPDIR, or fails the test. */
void test_folder_make(char *out, size_t size);
/* With all that it holds. It follows no link. */
void test_folder_remove(const char *path);

#ifdef __cplusplus
}
#endif

#endif
