# benchmarks
# Linked like cli/debros-whole, for compare-static.
executable('client_bench_whole', 'client_bench.c', include_directories: inc, link_with: layers,
  dependencies: [dep_malloc, dep_sqlite_static, dep_threads], link_language: 'cpp', build_by_default: false)
if not get_option('tests') or os == 'windows'
  subdir_done() # dep_inside comes from there
endif
benchmark('conn', executable('conn_bench', 'conn_bench.c', dependencies: dep_inside), timeout: 120)
benchmark('store', executable('store_bench', 'store_bench.c', dependencies: dep_inside), timeout: 120)
benchmark('snapshot', executable('snapshot_bench', 'snapshot_bench.c', dependencies: dep_inside,
  c_args: '-D_XOPEN_SOURCE=700'), timeout: 120)
benchmark('sql', executable('sql_bench', 'sql_bench.c', dependencies: dep_inside), timeout: 120)
copies_bench = executable('copies_bench', 'copies_bench.c', c_args: ['-D_GNU_SOURCE', '-fno-builtin'],
  dependencies: [dep_inside, dependency('dl')], build_by_default: get_option('b_sanitize') == 'none')
benchmark('copies', copies_bench, timeout: 120)
# A sanitizer has a memcpy() of its own.
if get_option('b_sanitize') == 'none'
  test('copies', copies_bench, args: '12', suite: 'api', timeout: 120)
endif
benchmark('functions', executable('functions_bench', 'functions_bench.c', dependencies: dep_inside), timeout: 120)
benchmark('rows', executable('rows_bench', 'rows_bench.c', dependencies: dep_inside), timeout: 120)
client_bench = executable('client_bench', 'client_bench.c', dependencies: dep_inside)
kv_bench = executable('kv_bench', 'kv_bench.c', dependencies: dep_inside)
partitions_bench = executable('partitions_bench', 'partitions_bench.c', dependencies: dep_inside)
foreach nodes : ['1', '3']
  benchmark('client-' + nodes, client_bench, args: ['--nodes', nodes], timeout: 120)
  benchmark('kv-' + nodes, kv_bench, args: ['--nodes', nodes], timeout: 120)
  benchmark('partitions-' + nodes, partitions_bench, args: ['--nodes', nodes], timeout: 300)
endforeach
namespaces_bench = executable('namespaces_bench', 'namespaces_bench.c', dependencies: dep_inside)
benchmark('namespaces', namespaces_bench, timeout: 1800)
benchmark('namespaces-groups', namespaces_bench, args: ['10000', 'groups'], timeout: 1800)
benchmark('tx', executable('tx_bench', 'tx_bench.c', dependencies: dep_inside), args: ['--nodes', '3'], timeout: 120)
benchmark('roles', executable('roles_bench', 'roles_bench.c', dependencies: dep_inside), timeout: 120)
benchmark('relay', executable('relay_bench', 'relay_bench.c', dependencies: dep_inside), timeout: 300)
failover_bench = executable('failover_bench', 'failover_bench.c', dependencies: dep_inside)
benchmark('failover-kill', failover_bench, timeout: 300)
benchmark('failover-stop', failover_bench, args: ['--stop', '--flight', '64'], timeout: 300)
if with_quic
  benchmark('quic', executable('quic_bench', 'quic_bench.c', dependencies: dep_inside), timeout: 120)
  benchmark('client-3-quic', client_bench, args: ['--nodes', '3'], env: 'TRANSPORT=quic', timeout: 120)
  benchmark('failover-kill-quic', failover_bench, env: 'TRANSPORT=quic', timeout: 300)
endif
benchmark('groups', executable('groups_bench', 'groups_bench.c', dependencies: [dep_inside, dep_math],
  c_args: '-D_DEFAULT_SOURCE'), timeout: 600)
traffic_args = []
foreach name : ['sim_act', 'dbr_stream_send', 'dbr_yamux_send', 'dbr_core_recv', 'dbr_core_take_output']
  traffic_args += '-Wl,--wrap=' + name
endforeach
linear_bench = executable('linear_bench', 'linear_bench.c', 'traffic.c', dependencies: [dep_sim, dep_math],
  c_args: '-D_GNU_SOURCE', link_args: traffic_args)
benchmark('linear', linear_bench, timeout: 600)
# Its figures are counts, so it is a test too.
test('linear', linear_bench, suite: ['sim', 'soak'], timeout: 1800)
benchmark('pubsub', executable('pubsub_bench', 'pubsub_bench.c', dependencies: dep_inside), timeout: 120)
benchmark('topics', executable('topics_bench', 'topics_bench.c', dependencies: dep_inside,
  c_args: '-D_DEFAULT_SOURCE'), timeout: 120)
executable('streams_bench', 'streams_bench.c', dependencies: dep_inside, c_args: '-D_DEFAULT_SOURCE')
benchmark('start', executable('start_bench', 'start_bench.c', dependencies: dep_inside),
  args: [libdebros] + (with_cli ? [debros] : []), timeout: 120)
if with_cli and dep_https.found()
  benchmark('http', executable('http_bench', 'http_bench.c', c_args: '-D_DEFAULT_SOURCE',
    dependencies: [dep_inside, dep_https]), args: debros, timeout: 600)
endif
benchmark('dht', executable('dht_bench', 'dht_bench.c', '../test/net/dht/world.c', '../test/net/dht/world_liars.c',
  '../test/lib/timeline.c',  dependencies: dep_inside), timeout: 300)
if is_variable('node_run')
  benchmark('node', node_run, args: files('node_bench.js'), depends: [node_addon, debros, client_bench],
    env: node_env + {'CLIENT_BENCH': client_bench.full_path()}, timeout: 120)
endif
if is_variable('python_package')
  benchmark('python', python_module, args: [files('python_bench.py'), client_bench], depends: python_package,
    env: {'PYTHONPATH': meson.project_build_root() / 'bindings/python'}, timeout: 120)
  if with_cli
    benchmark('neighbours', python_module, args: [files('neighbours_bench.py'), debros],
      depends: python_package, env: {'PYTHONPATH': meson.project_build_root() / 'bindings/python'},
      timeout: 600)
  endif
endif
if with_cli
  benchmark('balancer', python, args: [files('balancer_bench.py'), debros], timeout: 120)
  benchmark('archive', python, args: [files('archive_bench.py'), debros], timeout: 1800,
    env: ['PYTHONDONTWRITEBYTECODE=1'])
  benchmark('move', python, args: [files('move_bench.py'), debros], timeout: 600)
endif
