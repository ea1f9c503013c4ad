lib_api_harness = static_library('dbr_api_harness', 'harness.c', include_directories: inc,
  dependencies: dep_test)
dep_api_test = declare_dependency(link_with: lib_api_harness,
  dependencies: [dep_inside, dep_test])
# libuv closes descriptors unseen by the thread sanitizer, which then takes the next file
# of that number for the old socket: its calls are not looked at, ours are.
api_test_env = {'TSAN_OPTIONS': 'suppressions=' + meson.current_source_dir() / 'tsan.supp',
                'LSAN_OPTIONS': 'suppressions=' + lsan_supp}
api_tests_run = {'timeout': 180, 'env': api_test_env}
# Megabytes in which SQLite searches: the thread sanitizer looks at each byte, for minutes.
large = get_option('b_sanitize') == 'thread' ? [] : ['kv_parts']
seals = ['seal', 'seal_cache', 'seal_call', 'seal_feed', 'seal_list', 'seal_table', 'seal_values']
test_programs += {'api_tests': {
  'files': large + seals + ['addresses', 'auto_backup', 'backup', 'cluster', 'cluster_file', 'completion', 'config', 'dht',
            'effects', 'failpoints', 'feed', 'folder_address', 'fork', 'identity', 'init', 'key_source', 'kv', 'kv_answer', 'kv_statement',
            'lifecycle', 'local_read', 'log_sink', 'net', 'node', 'ns', 'pubsub', 'recover', 'request',
            'result_cursor', 'settings', 'sql', 'sql_route', 'start', 'tx', 'watch', 'worker_apply', 'workers'],
  'dependencies': dep_api_test, 'run': api_tests_run}}
# A log that fails on demand, each in its own way.
foreach name : ['health', 'worker_log']
  test_programs += {'api_' + name + '_tests': {'files': [name], 'dependencies': dep_api_test,
    'link_args': '-Wl,--wrap=dbr_store_write_log', 'run': api_tests_run}}
endforeach
# A disk and a memory that fail, under whole nodes.
api_fault_args = ['-Wl,--wrap=dbr_fs_posix_create', '-Wl,--wrap=dbr_fs_posix_destroy',
                  '-Wl,--wrap=dbr_fs_posix_explain',
                  '-Wl,--wrap=dbr_fs_posix_may_open']
test_programs += {'api_disk_tests': {'files': ['disk'], 'sources': files('../lib/fault_fs.c'),
  'dependencies': dep_api_test,
  'link_args': api_fault_args, 'run': api_tests_run + {'timeout': 300}}}
test_programs += {'api_fault_tests': {'files': ['faults'], 'sources': files('../lib/fault_fs.c'),
  'dependencies': [dep_api_test, dep_raft, dep_fault_heap],
  'link_args': api_fault_args, 'run': api_tests_run + {'suite': ['api', 'exhaustive'], 'timeout': 900}}}
