lib_api_harness = static_library('dbr_api_harness', 'harness.c',
  os == 'windows' ? 'harness_windows.c' : 'harness_posix.c', include_directories: inc,
  dependencies: [dep_test, dep_uv])
dep_api_test = declare_dependency(link_with: lib_api_harness,
  dependencies: [dep_inside, dep_test])
# libuv closes descriptors unseen by the thread sanitizer, which then takes the next file
# of that number for the old socket: its calls are not looked at, ours are.
api_test_env = {'TSAN_OPTIONS': 'suppressions=' + meson.current_source_dir() / 'tsan.supp',
                'LSAN_OPTIONS': 'suppressions=' + lsan_supp}
api_tests_run = {'timeout': 180, 'env': api_test_env}
test_programs += {'api_tests': {
  'files': ['auto_backup', 'backup', 'backup_folder', 'borrow', 'cluster', 'describe', 'dht', 'init', 'kv', 'lanes', 'metrics', 'net',
            'handle', 'node', 'ns', 'partitions', 'pubsub', 'recover',
            'result_cursor', 'seal', 'sql', 'sql_route', 'streams', 'tx', 'watch'],
  'dependencies': dep_api_test, 'run': api_tests_run + {'suite': ['api', 'once']},
  'run_otherwise': {'borrow': {'suite': 'api'}}}}
# A disk and a memory that fail, under whole nodes.
api_fault_args = ['-Wl,--wrap=dbr_fs_local_create', '-Wl,--wrap=dbr_fs_local_destroy',
                  '-Wl,--wrap=dbr_fs_local_explain']
test_programs += {'api_disk_tests': {'files': ['disk'], 'sources': files('../../lib/fault_fs.c'),
  'dependencies': dep_api_test,
  'link_args': api_fault_args, 'run': api_tests_run + {'suite': ['api', 'large'], 'timeout': 300}}}
test_programs += {'api_fault_tests': {'files': ['faults'], 'sources': files('../../lib/fault_fs.c'),
  'dependencies': [dep_api_test, dep_raft, dep_fault_heap],
  'link_args': api_fault_args, 'run': api_tests_run + {'suite': ['api', 'exhaustive', 'once'], 'timeout': 900, 'priority': 1}}}
