test_programs += {'directory_tests': {
  'files': ['behind', 'copies', 'file_marks', 'forwarders', 'successors', 'leaps', 'members', 'move_damage', 'move_recovery', 'moves', 'old_tables', 'own_replicas',
    'placer', 'recovery', 'removals', 'reports', 'returns', 'sync', 'zones'],
  'dependencies': dep_sim, 'run': {'timeout': 120}}}
