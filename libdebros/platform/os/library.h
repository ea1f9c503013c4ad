/* Shared libraries. None is ever unloaded. */
#ifndef DBR_OS_LIBRARY_H
#define DBR_OS_LIBRARY_H

/* The file that holds `address` stays in memory, also if the program unloads it. */
void dbr_library_pin(const void *address);

/* The rest is for libraries of Linux. Other systems do not have these functions. */
#ifdef __ELF__
#define DBR_LIBRARY_LOADS

/* The program with its global libraries. NULL: it is static, and can load none. */
void *dbr_library_program(void);
/* NULL: nobody has loaded it. */
void *dbr_library_loaded(const char *name);
/* NULL: `*why` has the reason, until the next call. */
void *dbr_library_load(const char **why, const char *name);
/* Without a `library`, it looks where the dynamic linker would. NULL: not found. */
void *dbr_library_find(void *library, const char *symbol);
#endif

#endif
