# In the simulated world of test/sim: whole nodes, real store, virtual time.
test_programs += {'core_tests': {
  'files': ['applier', 'bootstrap', 'cluster_link', 'core', 'create', 'disk', 'effects', 'feature_level', 'group',
            'jobs', 'ns_sweep', 'operations', 'parts', 'pump', 'raft_link', 'raft_part', 'remote_requests',
            'request_kinds', 'requests', 'resync', 'snapshots', 'sql_part'],
  'dependencies': dep_sim, 'run': {'timeout': 120}}}
