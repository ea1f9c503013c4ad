/* The archive in a trial (trial.h): the program's archiver and replay, with real nodes.
 *
 *   cluster.c          the scenario: moves, erasures and bad disks, beside the nemesis
 *   archivers.hpp      archivers whose jobs run side by side, and that are killed
 *   faulty_bucket.hpp  a bucket that is slow, fails, loses and damages
 *   judge.cpp          each offered moment gives its rows, or names an object
 *
 * The seed chooses the kind of a run. */
#ifndef DBR_TEST_SIM_ARCHIVE_SEAM_H
#define DBR_TEST_SIM_ARCHIVE_SEAM_H

#include "debros.h"

#ifdef __cplusplus
extern "C" {
#endif

#define SIM_ARCHIVE_SPACES 3 /* "a" to "c" grow. "z" is erased again and again */
/* One text for each row of "a" to "c". */
#define SIM_ARCHIVE_ROWS                                                                 \
    "SELECT id || ' ' || row || ' ' || hex(substr(pad, -8)) FROM t ORDER BY row"

enum sim_archive_kind {
    SIM_ARCHIVE_KILLS,  /* only of nodes and archivers: no moment may be lost */
    SIM_ARCHIVE_MIXED,  /* all faults but the next two */
    SIM_ARCHIVE_HARM,   /* objects are also lost and damaged */
    SIM_ARCHIVE_CLOCKS, /* clocks are also wrong: any committed state is right */
    SIM_ARCHIVE_KINDS
};

/* What the clients know at one time. */
struct sim_archive_facts {
    int64_t unix_ms;
    int64_t rows[SIM_ARCHIVE_SPACES]; /* that an answer has shown */
    int64_t n_sent;                   /* writes: their ids are lower */
    int64_t z_erased;                 /* the lives of "z" below this one have ended */
    int64_t z_life;                   /* no later one has begun */
    bool has_faults;
};

struct sim_op;

/* ---- cluster.c ---- */

int sim_archive_pick(int n);
void sim_archive_fail(const char *why);
void sim_archive_trace(const char *line);
/* Archiver 0 uses the client, and archiver 1 a member. NULL: that node is down. */
struct sim_op *sim_archive_fetch(int archiver, debros_bytes request);
struct sim_op *sim_archive_set(int archiver, const char *setting, uint64_t value);
struct sim_op *sim_archive_list_groups(int archiver);
/* 1 while it is under way. `out` gets the answer, or the text of the error. */
int sim_archive_outcome(debros_bytes *out, const struct sim_op *op);
/* Of a list that has its answer. */
const debros_ns_info *sim_archive_groups(struct sim_op *op);
void sim_archive_release(struct sim_op *op);
void sim_archive_kill_client(void);

/* ---- judge.cpp ---- */

void sim_judge_begin(enum sim_archive_kind kind);
void sim_judge_tick(const struct sim_archive_facts *facts);
/* After the faults, the archive has caught up. */
bool sim_judge_is_done(void);
/* SIM_ARCHIVE_ROWS of the cluster, at the end. */
void sim_judge_rows(int space, const debros_result *rows);
void sim_judge_end(char *summary, size_t size);

#ifdef __cplusplus
}
#endif

#endif
