/* A question of one request to the other members with a replica: of group 0, and of the
 * groups that it concerns. It needs no leader and no quorum: who does not answer in time
 * is left out. */
#ifndef DBR_REQUESTS_SURVEY_H
#define DBR_REQUESTS_SURVEY_H

#include "base/bytes.h"
#include "base/clock.h"
#include "multi/peer_id.h"

#define DBR_SURVEY_MS      1000U /* for an answer */
#define DBR_SURVEY_DIAL_MS 3000U /* the same from a member that is dialed first */
#define DBR_SURVEY_MEMBERS 1024U
/* Each one takes a stream to every member. So many run at a time: */
#define DBR_SURVEYS_MAX        64U
#define DBR_SURVEYS_OF_TENANTS 32U
#define DBR_SURVEYS_PER_TENANT 8U

struct dbr_core;
struct dbr_operation;
struct dbr_cluster_frame;
struct dbr_remote_result;
struct dbr_swarm_event;

/* It is in the arena of the request, which points to it. */
struct dbr_survey {
    /* False: it is no answer to the question. */
    bool (*take)(struct dbr_operation *op, const struct dbr_remote_result *result);
    /* All have answered, or their time is over. */
    void (*then)(struct dbr_core *core, struct dbr_operation *op, dbr_time now);
    debros_bytes arguments;
    uint32_t call;           /* the kind of the question; 0: that of the request */
    struct dbr_peer_id from; /* for `take`: who has answered */
    bool refills;            /* `then` follows each answer, and can ask the next member */
    uint32_t n_open;
    uint32_t n_missing;
    struct dbr_peer_id missing; /* one of them */
};

/* Whether the caller of `op` may begin another one. */
bool dbr_survey_has_room(const struct dbr_core *core, const struct dbr_operation *op);
/* Sends the request of `op` with these arguments. `then` follows, maybe at once. */
void dbr_survey_ask(struct dbr_core *core, struct dbr_operation *op,
                    debros_bytes arguments, dbr_time now);
/* The same for one member. `then` follows only if `n_open` has risen. */
void dbr_survey_ask_one(struct dbr_core *core, struct dbr_operation *op,
                        const struct dbr_peer_id *peer, debros_bytes arguments,
                        dbr_time now);
/* The same with the `arguments` of the survey. It dials the member if it must, and gives
 * it the longer time. */
void dbr_survey_reach(struct dbr_core *core, struct dbr_operation *op,
                      const struct dbr_peer_id *peer, dbr_time now);

/* The dial for a question has ended. */
void dbr_survey_dialed(struct dbr_core *core, struct dbr_operation *question,
                       dbr_time now);
/* False: the stream is not that of a survey. */
bool dbr_survey_recv(struct dbr_core *core, const struct dbr_swarm_event *event,
                     const struct dbr_cluster_frame *frame, dbr_time now);
bool dbr_survey_closed(struct dbr_core *core, uint64_t stream, dbr_time now);

#endif
