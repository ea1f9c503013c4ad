test_programs += {'membership_tests': {
  'files': ['advertised', 'clients', 'duplicate_identity', 'event_log', 'health', 'joins', 'learner',
            'membership', 'other_clusters', 'quorum', 'sqlite_builds', 'tenants', 'voters'],
  'dependencies': dep_sim, 'run': {'timeout': 120}}}
