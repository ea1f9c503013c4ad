lib_store_fixture = static_library('dbr_store_fixture', 'fixture.c', 'workload.c',
  '../../lib/sim_disk.c', '../../lib/look.c', include_directories: [inc, inc_tests],
  dependencies: [dep_cmocka, dep_sqlite, dep_threads])
dep_store_fixture = declare_dependency(link_with: lib_store_fixture,
  dependencies: [dep_inside, dep_test], include_directories: include_directories('.'))
# The whole store at once: the power goes, bits flip, operations and memory fail.
exhaustive = {'suite': ['store', 'exhaustive'], 'timeout': 600}
# For the thread sanitizer.
threads = {'suite': ['store', 'threads']}
test_programs += {'store_tests': {
  'files': ['apply', 'apply_outcomes', 'background', 'backup', 'bit_rot', 'catch_up', 'checkpoint', 'clock', 'crash', 'cursor', 'deferred',
            'disk', 'encode', 'erase', 'execute', 'flush', 'idle', 'journal', 'keep', 'light', 'long_write', 'namespace',
            'query', 'repair', 'replicate', 'reserve', 'restore', 'shrink', 'slots', 'stages',
            'store', 'sums', 'transaction', 'vacuum',
            'write_back'],
  'dependencies': dep_store_fixture, 'run': {'timeout': 120},
  'run_otherwise': {'bit_rot': exhaustive, 'crash': exhaustive, 'background': threads,
                    'idle': threads, 'stages': threads, 'store': threads,
                    'write_back': threads}}}
store_faults_args = []
foreach name : ['dbr_storage_open', 'dbr_store_write_log', 'dbr_store_apply', 'dbr_store_query']
  store_faults_args += '-Wl,--wrap=' + name
endforeach
test_programs += {'store_fault_tests': {'files': ['faults'],
  'dependencies': [dep_store_fixture, dep_fault_heap], 'link_args': store_faults_args,
  'run': exhaustive}}
stage_faults_args = []
foreach name : ['dbr_store_apply', 'dbr_store_write_long', 'dbr_store_bulk']
  stage_faults_args += '-Wl,--wrap=' + name
endforeach
test_programs += {'store_stage_tests': {'files': ['stage_faults'],
  'dependencies': [dep_store_fixture, dep_fault_heap], 'link_args': stage_faults_args,
  'run': exhaustive}}
