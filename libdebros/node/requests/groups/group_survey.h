/* Asks the members for the roles in their groups: first those whose replicas should lead
 * or still fetch data, then the others of each group whose leader has not answered. The
 * question is GROUP_LIST with the number DBR_GROUP_SURVEY_CALL. */
#ifndef DBR_REQUESTS_GROUPS_GROUP_SURVEY_H
#define DBR_REQUESTS_GROUPS_GROUP_SURVEY_H

#include "cluster/directory.h"
#include "requests/survey.h"

#define DBR_GROUP_SURVEY_CALL 1U
#define DBR_GROUP_SURVEY_OPEN 32U /* questions at a time */

struct dbr_assignment_news {
    enum debros_role role;
    bool is_asked;
    bool has_answered;
    bool is_behind;   /* as its leader says, from 0.9.6 on */
    uint32_t percent; /* of its snapshot */
    uint64_t missing; /* bytes that its disk lacks for that */
    /* Its disk, as its leader says. An older leader does not tell. */
    bool is_at_reserve;
};

/* It is the `work` of its operation. */
struct dbr_group_survey {
    struct dbr_survey survey;
    struct dbr_directory table;
    bool asks_all;                           /* members with a live assignment */
    struct dbr_assignment_news *assignments; /* as in `table` */
    uint64_t *ranks; /* of the answer that has given the roles of each group */
    void (*then)(struct dbr_core *core, struct dbr_operation *op, dbr_time now);
};

/* Takes the directory from `rows`. An error ends the operation; else `then` follows. */
void dbr_group_survey_begin(struct dbr_core *core, struct dbr_operation *op,
                            const debros_result *rows, bool asks_all,
                            void (*then)(struct dbr_core *core, struct dbr_operation *op,
                                         dbr_time now),
                            dbr_time now);
/* Answers the question of another member. */
void dbr_group_survey_answer(struct dbr_core *core, struct dbr_operation *op,
                             dbr_time now);

struct dbr_consensus_status;
struct dbr_group;
struct dbr_server;
/* For a leader: no write would wait for this server. */
bool dbr_group_survey_is_fit(const struct dbr_group *group,
                             const struct dbr_consensus_status *status,
                             const struct dbr_server *server, dbr_time now);
enum debros_role dbr_group_survey_role(const struct dbr_consensus_status *status,
                                       uint64_t server);

#endif
