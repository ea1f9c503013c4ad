# These also test node/recovery/, and scripts/coverage finds a folder's tests by its name.
of_recovery = {'suite': ['directory', 'recovery']}
test_programs += {'directory_tests': {
  'files': ['behind', 'copies', 'file_marks', 'forwarders', 'successors', 'leaps', 'lives', 'members', 'move_damage', 'move_recovery', 'moves', 'old_copies', 'old_tables', 'own_replicas',
    'placer', 'recovery', 'removals', 'reports', 'returns', 'reused_names',
    'sync', 'verdicts', 'zones'],
  'dependencies': dep_sim, 'run': {'timeout': 120},
  'run_otherwise': {'move_recovery': of_recovery, 'old_copies': of_recovery,
    'old_tables': of_recovery, 'recovery': of_recovery, 'successors': of_recovery}}}
