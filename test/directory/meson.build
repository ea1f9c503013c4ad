test_programs += {'directory_tests': {
  'files': ['behind', 'copies', 'forwarders', 'heirs', 'leaps', 'members', 'move_damage', 'move_recovery', 'moves', 'old_tables', 'own_files', 'own_replicas',
    'placer', 'recovery', 'reports', 'sync', 'zones'],
  'dependencies': dep_sim, 'run': {'timeout': 120}}}
