test_programs += {'vfs_tests': {
  'files': ['checksums', 'old_sqlite', 'page', 'scratch', 'temp_sums',
            'vfs', 'vfs_file', 'vfs_lock', 'vfs_page', 'vfs_wal', 'wal_append'],
  'dependencies': dep_store_fixture,
  'run_otherwise': {'vfs_lock': {'suite': ['vfs', 'threads']}}}}
