/* Where a thread sleeps until a descriptor is readable, or an alarm rings. Other threads
 * can change both conditions, and this does not wake it. Only Linux has it so far. */
#ifndef DBR_OS_PARKING_H
#define DBR_OS_PARKING_H

#include <stdbool.h>
#include <stdint.h>

struct dbr_parking {
    int fd;
    int alarm_fd;
    int watched_fd;
};

/* It begins to watch `fd`. False: the system lacks it, or descriptors are scarce. */
bool dbr_parking_open(struct dbr_parking *parking, int fd);
void dbr_parking_close(struct dbr_parking *parking);
void dbr_parking_watch(const struct dbr_parking *parking, bool is_watched);
/* Replaces the alarm. It rings once. */
void dbr_parking_set_alarm(const struct dbr_parking *parking, uint64_t after_ms);

enum dbr_parking_event { DBR_PARKING_NOTHING, DBR_PARKING_READABLE, DBR_PARKING_ALARM };

/* Without `may_sleep` it only looks. With it, NOTHING is rare. */
enum dbr_parking_event dbr_parking_wait(const struct dbr_parking *parking,
                                        bool may_sleep);

#endif
