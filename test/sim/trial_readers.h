/* Readers of a stream in a trial (trial.h). They begin at any time, several on one node,
 * and go on at other nodes after their position. Each gets the messages in order. It has
 * a gap only where the stream can have lost some, and never a resync. */
#ifndef DBR_TEST_SIM_TRIAL_READERS_H
#define DBR_TEST_SIM_TRIAL_READERS_H

#include "sessions/streams/message.h"
#include "trial_feeds.h"

#define SIM_READERS 6

struct sim_reader {
    struct sim_feed feed;
    debros_streams call;
    char position[DBR_POSITION_SIZE];
    uint64_t seq;     /* of the position */
    uint64_t gap_end; /* of its last gap */
};

struct sim_readers {
    const char *stream; /* in the first namespace */
    uint64_t kept;      /* its max_messages */
    struct sim_reader all[SIM_READERS];
};

/* It takes the events of the world. */
void sim_readers_tick(struct sim_trial *t, struct sim_readers *readers);
/* Appends a message, which must wake all readers. */
void sim_readers_check(struct sim_trial *t, struct sim_readers *readers);

#endif
