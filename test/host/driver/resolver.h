/* A resolver with additional names for tests: see resolver.c. */
#ifndef DBR_TEST_DRIVER_RESOLVER_H
#define DBR_TEST_DRIVER_RESOLVER_H

/* In ai_flags: the entry comes from resolver.c, not from the system. */
#define RESOLVER_OURS 0x40000000

#endif
