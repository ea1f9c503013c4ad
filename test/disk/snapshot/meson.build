test_programs += {'snapshot_tests': {
  'files': ['take', 'install', 'snapshot_file', 'receive'],
  'dependencies': dep_store_fixture, 'run': {'timeout': 120}}}
