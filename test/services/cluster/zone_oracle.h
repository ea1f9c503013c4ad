/* Judges the zones of a group's voters by counting. Zone 0 stands for members without
 * one. */
#ifndef DBR_TEST_CLUSTER_ZONE_ORACLE_H
#define DBR_TEST_CLUSTER_ZONE_ORACLE_H

#include "test.h"

#define ORACLE_ZONES 12

static const char *const zone_names[ORACLE_ZONES] = {"",  "a", "b", "c", "d", "e",
                                                     "f", "g", "h", "i", "j", "k"};

struct zone_counts {
    size_t voters[ORACLE_ZONES];
    size_t able[ORACLE_ZONES]; /* the voters, and the members that could be one */
};

static inline size_t zone_number(const char *name)
{
    return name[0] != '\0' ? (size_t)(name[0] - 'a' + 1) : 0;
}

/* No choice of as many voters would lose fewer with its fullest zone, and the leaders'
 * zone has a voter. */
static inline void assert_spread(const struct zone_counts *counts, size_t leader_zone)
{
    size_t n = counts->voters[0];
    size_t most = 1;
    size_t with_fewer = counts->able[0];
    for (size_t z = 1; z < ORACLE_ZONES; z++) {
        n += counts->voters[z];
        most = counts->voters[z] > most ? counts->voters[z] : most;
    }
    for (size_t z = 1; z < ORACLE_ZONES; z++) {
        with_fewer += counts->able[z] < most - 1 ? counts->able[z] : most - 1;
    }
    assert_true(most == 1 || with_fewer < n);
    assert_true(leader_zone == 0 || counts->able[leader_zone] == 0 ||
                counts->voters[leader_zone] > 0);
}

#endif
