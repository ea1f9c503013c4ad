# In the simulated world of test/sim: whole nodes, real store, virtual time.
test_programs += {'core_tests': {
  'files': ['bootstrap', 'calls', 'cluster_link', 'core', 'create', 'effects',
            'handles', 'jobs', 'ns_sweep', 'operations', 'parts', 'pump', 'remote_requests', 'replicas',
            'request_kinds', 'requests', 'wake'],
  'dependencies': dep_sim, 'run': {'timeout': 120}}}
