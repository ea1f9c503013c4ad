# The HTTP gateway. The tests in Python run real nodes through harness.py.
if not with_cli
  subdir_done()
endif
gateway_env = python_cache + {'DEBROS': debros.full_path(),
               'DEBROS_SANITIZED': (get_option('b_sanitize') != 'none').to_string()}
foreach name : [
  'admin',
  'balancer',
  'console',
  'extremes',
  'foreign_keys',
  'groups',
  'hrana',
  'manual',
  'monitoring',
  'openapi',
  'partition_keys',
  'program',
  'rest',
  'rqlite',
  'server',
  'streamed',
  'streams',
]
  test('gateway_' + name, python, args: files(name + '_test.py'), depends: debros,
    env: gateway_env, suite: 'gateway', timeout: 600)
endforeach

stalled_disk = shared_module('stalled_disk', 'stalled_disk.c', name_prefix: '',
  c_args: ['-fvisibility=default', '-D_GNU_SOURCE', '-U_FORTIFY_SOURCE'], dependencies: dependency('dl'),
  override_options: ['b_sanitize=none'])
test('gateway_costs', python, args: files('costs_test.py'), depends: [debros, stalled_disk],
  env: gateway_env + {'STALLED_DISK_LIBRARY': stalled_disk.full_path()}, suite: 'gateway', timeout: 600)

test('gateway_outage', python, args: files('outage_test.py'), depends: debros,
  env: gateway_env, suite: ['gateway', 'soak'], timeout: 600)
test('gateway_moves', python, args: files('moves_test.py'), depends: debros,
  env: gateway_env, suite: ['gateway', 'soak'], timeout: 1800)

# The parts that need no node.
test_programs += {'gateway_tests': {
  'files': ['json_plain', 'lost_counters', 'memory', 'openapi_routes'],
  'ending': '.cpp', 'include_directories': ['cpp'], 'dependencies': [dep_cli, dep_cmocka]}}
