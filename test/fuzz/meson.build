# One target for each decoder: <name>_fuzz.c holds LLVMFuzzerTestOneInput(), corpus/<name>/
# its seeds and every input that once did harm. Each build replays the corpus, its
# beginnings and its bit flips as a test; -Dfuzz=true (clang) makes libFuzzer programs as
# well: scripts/soak runs them.
fuzz_targets = [
  'access',
  'activity',
  'archiver_message',
  'backup_trailer',
  'base58',
  'group_report',
  'peer_store',
  'checkpoint',
  'cluster',
  'cluster_file',
  'configuration',
  'database',
  'dcutr',
  'descriptor',
  'dht',
  'dht_message',
  'dht_table',
  'directory',
  'envelope',
  'folder_address',
  'frame',
  'fts4_words',
  'gossip',
  'identify',
  'mdns',
  'metrics',
  'multiaddr_bytes',
  'multiaddr_text',
  'multibase',
  'multistream',
  'noise',
  'page_delta',
  'pages',
  'peer_id',
  'peer_record',
  'position',
  'private_key',
  'public_key',
  'pubsub',
  'raft_message',
  'raft_step',
  'ranges',
  'reader',
  'receipt',
  'record',
  'regexp',
  'wildcards',
  'relay',
  'replica_folders',
  'replica_marks',
  'report',
  'retention',
  'rewrite',
  'rpc',
  'seal',
  'assignment',
  'secret',
  'segment',
  'source',
  'splitter',
  'sql',
  'sql_token',
  'stack',
  'stage_record',
  'staging',
  'stream_head',
  'strict_names',
  'idle_note',
  'sums',
  'supplied',
  'swarm',
  'tables',
  'transfer',
  'tx',
  'uvarint',
  'census',
  'verify',
  'vote',
  'yamux',
  'yamux_frame',
  'yamux_session',
]
quic_targets = [
  'certificate',
  'datagram',
  'quic_first',
  'quic_session',
]
fuzz_targets += with_quic ? quic_targets : []
corpus = meson.current_source_dir() / 'corpus'
fuzz_parts = {'dependencies': [dep_inside, dep_test, dep_sqlite, dep_threads, dep_quic]}
fuzz_sources = []
foreach name : fuzz_targets
  fuzz_sources += name + '_fuzz.c'
endforeach
# database and pages: on a simulated disk.
replay = executable('fuzz_replay', fuzz_sources, 'replay.c', '../lib/sim_disk.c', quic_link,
  c_args: '-DDBR_FUZZ_REPLAY', link_args: quick_link, override_options: unoptimized, kwargs: fuzz_parts)
foreach name : fuzz_targets
  test('fuzz-' + name, replay, args: [name, corpus], suite: ['fuzz', 'once'], timeout: 60)
endforeach
# The program's: C++ beside the library.
if with_cli
  config_parts = {'link_with': cli_parts, 'include_directories': '../../cli',
    'dependencies': [dep_inside, dep_debros_headers, cli_deps]}
  cli_targets = ['archive_object', 'config', 'csv', 'hrana', 'http', 'json', 'kv_lines', 'migration', 'rest', 'rqlite', 'script',
    'session_sql']
  cli_targets += with_s3 ? ['s3_answer'] : []
  cli_fuzz_sources = []
  foreach name : cli_targets
    cli_fuzz_sources += name + '_fuzz.cpp'
  endforeach
  if join_cpp
    cli_fuzz_sources = custom_target(input: cli_fuzz_sources, output: 'cli_fuzz_joined.cpp',
      command: [join_sources, '@OUTPUT@', '--tests', '@INPUT@'])
  endif
  cli_replay = executable('fuzz_replay_cli', cli_fuzz_sources, 'replay.c', link_args: quick_link,
    c_args: '-DDBR_FUZZ_REPLAY', cpp_args: '-DDBR_FUZZ_REPLAY', override_options: unoptimized, kwargs: config_parts)
  foreach name : cli_targets
    test('fuzz-' + name, cli_replay, args: [name, corpus], suite: 'fuzz', timeout: 60)
  endforeach
endif
if get_option('fuzz')
  fuzzers = []
  foreach name : fuzz_targets
    fuzzers += executable(name + '_fuzz', name + '_fuzz.c',
      name in ['database', 'pages'] ? files('../lib/sim_disk.c') : [],
      name in quic_targets ? quic_link : [], link_args: '-fsanitize=fuzzer',
      kwargs: fuzz_parts)
  endforeach
  if with_cli
    foreach name : cli_targets
      fuzzers += executable(name + '_fuzz', name + '_fuzz.cpp', kwargs: config_parts,
        link_args: '-fsanitize=fuzzer')
    endforeach
  endif
  alias_target('fuzzers', fuzzers)
endif
test('fuzz-decoders', find_program('python3'), args: files('decoders_test.py'), suite: 'fuzz',
  env: ['PYTHONDONTWRITEBYTECODE=1'])
