# The real log and the real machine, on a model of the store (model.h).
lib_staging_model = static_library('dbr_staging_model', 'model.c', 'model_store.c',
  dependencies: [dep_inside, dep_test])
test_programs += {'staging_tests': {'files': ['message', 'staging'],
  'dependencies': [declare_dependency(link_with: lib_staging_model), dep_inside, dep_test]}}
# `staging_sim FIRST COUNT [verbose]` replays runs.
staging_sim = executable('staging_sim', 'staging_sim.c', link_with: lib_staging_model,
  dependencies: [dep_inside, dep_test])
test('staging-sim', staging_sim, suite: ['staging', 'sim'], timeout: 120, args: ['1', '40'])
# A standby with the newest log blocks each election.
test('staging-sim-standby', staging_sim, suite: ['staging', 'sim'], args: ['10704', '1'])
test('staging-sim-many', staging_sim, suite: ['sim', 'soak'], timeout: 1800, args: ['1', '20000'])
