test_programs += {'directory_tests': {
  'files': ['copies', 'forwarders', 'members', 'moves', 'own_replicas', 'placer', 'recovery',
    'reports', 'sync'],
  'dependencies': dep_sim, 'run': {'timeout': 120}}}
