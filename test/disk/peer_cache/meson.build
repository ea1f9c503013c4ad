test_programs += {'peer_cache_tests': {'files': ['peer_cache', 'peer_cache_rows'],
  'dependencies': [dep_store_fixture, dep_fault_heap],
  'run_otherwise': {'peer_cache': {'suite': ['peer_cache', 'exhaustive'], 'timeout': 600}}}}
