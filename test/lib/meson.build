# dep_test: assertions, folders and vectors. dep_fault: a heap that fails on demand.
dep_jansson = dependency('jansson')
lib_test = static_library('dbr_test', 'folder.c', 'test.c', 'vectors.c', include_directories: inc,
  c_args: '-DVECTORS_DIR="' + vectors_dir + '"', dependencies: [dep_cmocka, dep_jansson, dep_uv])
dep_test = declare_dependency(link_with: lib_test,
  include_directories: [inc, include_directories('.')],
  dependencies: [dep_cmocka, dep_jansson])

# dep_main: the main of a program that is made of test files.
lib_main = static_library('dbr_main', 'main.c', include_directories: inc, dependencies: dep_cmocka)
dep_main = declare_dependency(link_whole: lib_main, include_directories: include_directories('.'),
  link_args: quick_link)

lib_fault = static_library('dbr_fault', 'fault.c')
dep_fault = declare_dependency(link_with: lib_fault,
  link_args: ['-Wl,--wrap=malloc', '-Wl,--wrap=calloc', '-Wl,--wrap=realloc'],
  include_directories: include_directories('.'))

# dep_count: a heap that counts what is in use.
lib_count = static_library('dbr_count', 'count.c')
dep_count = declare_dependency(link_with: lib_count,
  link_args: ['-Wl,--wrap=malloc', '-Wl,--wrap=calloc', '-Wl,--wrap=realloc', '-Wl,--wrap=free'],
  include_directories: include_directories('.'))

# dep_fault_heap: ours and SQLite's, where single allocations fail.
fault_heap_args = []
foreach name : ['dbr_malloc', 'dbr_calloc', 'dbr_realloc', 'dbr_realloc_array', 'dbr_strdup',
                'dbr_memdup']
  fault_heap_args += '-Wl,--wrap=' + name
endforeach
dep_fault_heap = declare_dependency(sources: files('fault_heap.c'), link_args: fault_heap_args,
  dependencies: dep_sqlite)

# dep_sim: whole nodes in virtual time, for test/sim and for tests of core/ and sql/.
lib_sim = static_library('dbr_sim', 'sim_disk.c', 'look.c', 'timeline.c', '../sim/world.c', '../sim/node.c',
  '../sim/lanes.c', '../sim/checkpoints.c', '../sim/writers.c', '../sim/commit_records.c',
  '../sim/bulk.c', '../sim/network.c', '../sim/net.c', '../sim/load.c', '../sim/workload.c',
  '../sim/history.c', '../sim/memory.c', '../sim/nemesis.c', '../sim/points.c', '../sim/run.c',
  '../sim/replicas.c', '../sim/udp.c', '../sim/wakeups.c', '../sim/invariants.c', '../sim/groups_cluster.c',
  '../sim/disaster.c', '../sim/trial.c', '../sim/trial_keys.c', '../sim/trial_rows.c',
  include_directories: [inc, include_directories('../sim')], dependencies: [dep_proto, dep_sqlite, dep_threads, dep_fault])
dep_sim = declare_dependency(link_with: lib_sim, dependencies: [dep_inside, dep_test, dep_fault],
  include_directories: include_directories('.', '../sim'), link_args: quick_link)
