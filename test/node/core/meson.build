# In the simulated world of test/sim: whole nodes, real store, virtual time.
test_programs += {'core_tests': {
  'files': ['cluster_link', 'core', 'create', 'handles', 'jobs', 'ns_sweep', 'parts',
            'pump', 'remote_requests', 'request_kinds', 'requests'],
  'dependencies': dep_sim, 'run': {'timeout': 120}}}
