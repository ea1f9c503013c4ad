#define _GNU_SOURCE /* dladdr, RTLD_DEFAULT */
#include "os/library.h"

#include <dlfcn.h>
#include <stddef.h>

void dbr_library_pin(const void *address)
{
    Dl_info info;
    if (dladdr(address, &info) == 0 ||
        dlopen(info.dli_fname, RTLD_LAZY | RTLD_NOLOAD | RTLD_NODELETE) == NULL) {
        (void)dlerror(); /* the file is the program itself */
    }
}

#ifdef DBR_LIBRARY_LOADS

void *dbr_library_program(void)
{
    return dlopen(NULL, RTLD_LAZY);
}

void *dbr_library_loaded(const char *name)
{
    return dlopen(name, RTLD_NOW | RTLD_NOLOAD);
}

void *dbr_library_load(const char **why, const char *name)
{
    void *library = dlopen(name, RTLD_NOW | RTLD_LOCAL);
    *why = library == NULL ? dlerror() : NULL;
    return library;
}

void *dbr_library_find(void *library, const char *symbol)
{
    return dlsym(library != NULL ? library : RTLD_DEFAULT, symbol);
}

#endif
