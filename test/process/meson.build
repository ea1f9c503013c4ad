# The program as a user meets it: real processes, sockets, signals and disks. They mostly
# wait, so they run beside others. Who runs alone comes last: it waits for all that run, and
# others wait for it.
if not with_cli
  subdir_done()
endif
python = find_program('python3')
load = executable('load', 'harness/load.c', dependencies: dep_debros)
# Loaded before the program by tests: no sanitizer may be in it.
power_loss = shared_module('power_loss', 'harness/power_loss.c', name_prefix: '',
  c_args: '-fvisibility=default', dependencies: dependency('dl'), override_options: ['b_sanitize=none'])
hanging_disk = shared_module('hanging_disk', 'harness/hanging_disk.c', name_prefix: '',
  c_args: '-fvisibility=default', override_options: ['b_sanitize=none'])
shared_module('real_sleep', 'harness/real_sleep.c', name_prefix: '', build_by_default: false,
  c_args: '-fvisibility=default', override_options: ['b_sanitize=none'])
peer = executable('peer', 'harness/peer.c', dependencies: dep_inside)
dht = executable('dht', 'harness/dht.c', dependencies: dep_inside)
process_env = {'DEBROS': debros.full_path(), 'DEBROS_LOAD': load.full_path(),
               'DEBROS_POWER_LOSS': power_loss.full_path(), 'DEBROS_PEER': peer.full_path(),
               'DEBROS_DHT': dht.full_path(), 'DEBROS_HANGING_DISK': hanging_disk.full_path(),
               'DEBROS_SANITIZED': (get_option('b_sanitize') != 'none').to_string(),
               'PYTHONPATH': meson.current_source_dir() / 'harness',
               'PYTHONDONTWRITEBYTECODE': '1'}
process_depends = [debros, load, peer, power_loss]
process_soak = {'suite': ['process', 'soak'], 'timeout': 1800}
process_otherwise = {
  'doctor': {'timeout': 1200},
  'network': {'depends': [debros, dht]},
  'hundred': process_soak + {'is_parallel': false, 'priority': -1},
  'homes': process_soak, 'shrink': process_soak, 'six': process_soak,
  'capture_memory': process_soak, 'cleaner': process_soak, 'zones': process_soak,
  'stuck': process_soak + {'depends': [debros, hanging_disk]},
}
# Those that need network or mount namespaces say what is missing and are skipped where
# these are not allowed.
foreach path : [
  'faults/abandon', 'faults/cleaner',
  'faults/client', 'faults/cluster', 'faults/copies', 'faults/read_lease',
  'faults/disk_full', 'faults/doctor', 'faults/failover', 'faults/foreign_files', 'faults/full',
  'faults/hard_recovery', 'faults/health', 'faults/kill', 'faults/lost_system',
  'faults/lost_files', 'faults/permissions',
  'faults/numbers', 'faults/partial_copies', 'faults/partition', 'faults/power_loss', 'faults/ranges',
  'faults/snapshot', 'faults/split_folder',
  'faults/staging', 'faults/stop', 'faults/stuck', 'faults/verify',
  'cli/completion', 'cli/config', 'cli/deadline', 'cli/dev', 'cli/errors', 'cli/folder', 'cli/help',
  'cli/kv', 'cli/local_node', 'cli/lock', 'cli/names', 'cli/output', 'cli/pubsub',
  'cli/service', 'cli/shell_tx', 'cli/sql', 'cli/terminal', 'cli/times',
  'data/backup', 'data/drop', 'data/dump', 'data/encodings', 'data/idle', 'data/large', 'data/read_errors',
  'data/load_rivals', 'data/random',
  'data/load', 'data/load_json', 'data/migrate', 'data/rebuilds', 'data/restore', 'data/retention', 'data/archive_run',
  'data/sqlite3', 'data/archive_restore', 'data/archive_drops', 'data/capture_memory',
  'access/admin_keys', 'access/revoke', 'access/roles', 'access/row_rules', 'access/seal',
  'access/key_files', 'access/secrets',
  'network/addresses', 'network/advertise', 'network/dht', 'network/homes',
  'network/hundred', 'network/mdns', 'network/network', 'network/strangers',
  'groups/group_backup', 'groups/group_members', 'groups/groups', 'groups/move',
  'groups/partition_tools', 'groups/partitions', 'groups/placement', 'groups/recovery',
  'groups/shrink', 'groups/six', 'groups/zones',
  'harness/history', 'data/archive_format',
] + (with_quic ? ['network/quic'] : []) + (with_s3 ? ['data/s3'] : [])
  name = path.split('/')[1]
  how = {'depends': process_depends, 'suite': 'process', 'timeout': 600}
  test('process_' + name, python, args: files(path + '_test.py'), env: process_env,
    kwargs: how + process_otherwise.get(name, {}))
endforeach
