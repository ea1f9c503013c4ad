# The program as a user meets it: real processes, sockets, signals and disks. They mostly
# wait, so they run beside others. Who runs alone comes last: it waits for all that run, and
# others wait for it.
if not with_cli
  subdir_done()
endif
python = find_program('python3')
load = executable('load', 'load.c', dependencies: dep_debros)
# Loaded before the program by tests: no sanitizer may be in it.
power_loss = shared_module('power_loss', 'power_loss.c', name_prefix: '',
  c_args: '-fvisibility=default', dependencies: dependency('dl'), override_options: ['b_sanitize=none'])
shared_module('real_sleep', 'real_sleep.c', name_prefix: '', build_by_default: false,
  c_args: '-fvisibility=default', override_options: ['b_sanitize=none'])
peer = executable('peer', 'peer.c', dependencies: dep_inside)
dht = executable('dht', 'dht.c', dependencies: dep_inside)
process_env = {'DEBROS': debros.full_path(), 'DEBROS_LOAD': load.full_path(),
               'DEBROS_POWER_LOSS': power_loss.full_path(), 'DEBROS_PEER': peer.full_path(),
               'DEBROS_DHT': dht.full_path(),
               'DEBROS_SANITIZED': (get_option('b_sanitize') != 'none').to_string(),
               'PYTHONDONTWRITEBYTECODE': '1'}
process_depends = [debros, load, peer, power_loss]
foreach name : ['abandon', 'admin_keys', 'advertise', 'backup', 'cluster', 'completion', 'config', 'copies', 'dev', 'dht', 'drop', 'failover', 'errors', 'folder', 'full', 'groups', 'kv', 'large', 'load', 'lock', 'lost_system', 'migrate', 'move', 'placement',
                'output', 'pubsub', 'ranges', 'retention', 'revoke', 'roles', 'row_rules', 'seal', 'secrets', 'service', 'shell_tx', 'snapshot', 'sql', 'staging', 'stop', 'verify']
  test('process_' + name, python, args: files(name + '_test.py'), depends: debros,
    env: process_env, suite: 'process', timeout: 600)
endforeach
foreach name : ['deadline', 'dump', 'encodings', 'group_backup', 'group_members', 'hard_recovery', 'idle', 'load_json', 'local_node', 'numbers', 'partition_tools', 'partitions', 'recovery', 'restore', 'terminal', 'times']
  test('process_' + name, python, args: files(name + '_test.py'), depends: debros,
    env: process_env, suite: 'process', timeout: 600)
endforeach
# Those that need network or mount namespaces say what is missing and are skipped where
# these are not allowed.
foreach name : ['addresses', 'history', 'partition', 'kill', 'power_loss', 'disk_full', 'mdns',
                'strangers', 'sqlite3']
  test('process_' + name, python, args: files(name + '_test.py'), depends: process_depends,
    env: process_env, suite: 'process', timeout: 600)
endforeach
if with_quic
  test('process_quic', python, args: files('quic_test.py'), depends: debros,
    env: process_env, suite: 'process', timeout: 600)
endif
test('process_client', python, args: files('client_test.py'), depends: [debros, load],
  env: process_env, suite: 'process', timeout: 600)
test('process_network', python, args: files('network_test.py'), depends: [debros, dht],
  env: process_env, suite: 'process', timeout: 600)
test('process_health', python, args: files('health_test.py'), depends: debros,
  env: process_env, suite: 'process', timeout: 600)
test('process_doctor', python, args: files('doctor_test.py'), depends: debros,
  env: process_env, suite: 'process', timeout: 1200)
test('process_homes', python, args: files('homes_test.py'), depends: debros,
  env: process_env, suite: ['process', 'soak'], timeout: 1800)
test('process_hundred', python, args: files('hundred_test.py'), depends: debros,
  env: process_env, suite: ['process', 'soak'], timeout: 900, is_parallel: false, priority: -1)
test('process_six', python, args: files('six_test.py'), depends: debros,
  env: process_env, suite: ['process', 'soak'], timeout: 1800)
test('process_names', python, args: files('names_test.py'), depends: debros,
  env: process_env, suite: 'process', timeout: 600)
test('process_zones', python, args: files('zones_test.py'), depends: debros,
  env: process_env, suite: ['process', 'soak'], timeout: 1800)
test('process_shrink', python, args: files('shrink_test.py'), depends: debros,
  env: process_env, suite: ['process', 'soak'], timeout: 1800)
test('process_stuck', python, args: files('stuck_test.py'), depends: debros,
  env: process_env, suite: ['process', 'soak'], timeout: 1800)
