#include "os/library.h"

#include <windows.h>

void dbr_library_pin(const void *address)
{
    HMODULE module;
    DWORD how = GET_MODULE_HANDLE_EX_FLAG_FROM_ADDRESS | GET_MODULE_HANDLE_EX_FLAG_PIN;
    (void)GetModuleHandleExW(how, address, &module);
}
