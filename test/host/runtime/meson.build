# These tests drive whole nodes through the public calls, so they belong to the suite api.
runtime_tests_run = api_tests_run + {'suite': 'api'}
# Megabytes in which SQLite searches: the thread sanitizer looks at each byte, for minutes.
large = get_option('b_sanitize') == 'thread' ? [] : ['kv_parts']
test_programs += {'runtime_tests': {
  'files': large + ['addresses', 'backup_schedule', 'call', 'cluster_file', 'completion', 'config', 'effects', 'failpoints', 'feed',
            'folder_address', 'fork', 'identity', 'key_source', 'kv_answer', 'kv_statement', 'lifecycle',
            'local_read', 'log_sink', 'readers', 'restore_keys', 'restore_numbers', 'retention', 'seal_cache', 'seal_call', 'seal_feed', 'seal_list', 'seal_table',
            'seal_values', 'settings', 'start', 'worker_apply', 'workers'],
  'dependencies': dep_api_test, 'run': runtime_tests_run,
  'run_otherwise': {'kv_parts': {'suite': ['api', 'large']}}}}
# A log that fails on demand, each in its own way.
foreach name : ['health', 'replicas', 'worker_log']
  test_programs += {'runtime_' + name + '_tests': {'files': [name], 'dependencies': dep_api_test,
    'link_args': '-Wl,--wrap=dbr_store_write_log', 'run': runtime_tests_run}}
endforeach
test_programs += {'runtime_storage_tests': {'files': ['lease_mark', 'log_leap', 'replica_storage', 'storage'], 'dependencies': dep_store_fixture,
  'run': runtime_tests_run, 'run_otherwise': {'log_leap': {'suite': ['api', 'exhaustive', 'large']}}}}
