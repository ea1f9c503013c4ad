#include "runtime/failpoints.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/failpoint.h"
#include "os/clock.h"
#include "os/mutex.h"
#include "os/process.h"

#define SPEC_MAX 1024

static struct dbr_once once = DBR_ONCE_INIT;
static char spec[SPEC_MAX]; /* ",NAME=action,..." */

static void act(const char *action)
{
    if (strncmp(action, "crash", 5) == 0) {
        dbr_process_kill(); /* as in a power failure: nothing is cleaned up */
    } else if (strncmp(action, "sleep:", 6) == 0) {
        dbr_clock_sleep_us(strtoull(action + 6, NULL, 10) * 1000);
    }
}

static void passed(const char *name)
{
    char key[80];
    (void)snprintf(key, sizeof(key), ",%s=", name);
    const char *found = strstr(spec, key);
    if (found != NULL) {
        act(found + strlen(key));
    }
}

static void read_environment(void)
{
    const char *text = getenv("DEBROS_FAILPOINTS");
    if (text != NULL && text[0] != '\0') {
        (void)snprintf(spec, sizeof(spec), ",%s", text);
        dbr_failpoint_hook = passed;
    }
}

void dbr_failpoints_from_environment(void)
{
    dbr_once_run(&once, read_environment);
}
