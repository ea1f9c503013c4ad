test_programs += {'files_tests': {'files': ['atomic_file', 'clofork', 'denied', 'fs', 'fs_posix', 'lock', 'path'],
  'sources': files('../../lib/sim_disk.c'), 'dependencies': [dep_inside, dep_test]}}
