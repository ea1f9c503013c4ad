if not get_option('tests')
  subdir_done()
endif
dep_cmocka = dependency('cmocka')
# The tests of the library have its tiers. As there, each tier is an include directory.
inc_tests = include_directories('.', 'common', 'net', 'services', 'node', 'disk', 'host')
# What every test links: all layers as archives, with the symbols that the library hides.
dep_inside = declare_dependency(link_whole: layers,
  include_directories: [inc, inc_tests],
  dependencies: [dep_uv, dep_crypto, dep_sqlite_shared, dep_proto, dep_raft, dep_threads, dep_cmocka])
# For the code of a test, which runs once: the optimizer would need more time than it saves.
# The library and the simulations are optimized.
unoptimized = ['optimization=0']
# This linker needs less than half of the time, and the tests are many programs.
quick_link = cc.get_supported_link_arguments('-fuse-ld=gold')
# Python compiles each module once, also those in .deps/, which scripts/setup leaves as text.
# With a prefix that it may not write to, each start would compile the standard library.
python_cache = {'PYTHONPYCACHEPREFIX': meson.project_build_root() / 'python-cache',
                'PYTHONDONTWRITEBYTECODE': ''}
vectors_dir = meson.current_source_dir() / 'vectors'
lsan_supp = meson.current_source_dir() / 'lib' / 'lsan.supp'
# A libraft from its wrap is static, so its allocations fail in the simulations too.
poor_env = dep_raft.type_name() == 'internal' ? {'LSAN_OPTIONS': 'suppressions=' + lsan_supp} : {}

# test/<folder>/<name>_test.c. Those of a folder that need the same
# flags are one program, and each file is a test of its own: <program> <name>. In
# test/<folder>/meson.build `test_programs` says which files it has, how it is built, and how
# its tests are run, some of them otherwise than the rest.
test_folders = [
  'lib', 'scripts', 'common/base', 'common/crypto', 'net/multi', 'services/access',
  'net/conn', 'net/quic', 'net/swarm', 'services/consensus', 'services/command',
  'services/sql', 'services/cluster', 'services/transfer', 'services/staging', 'net/dht',
  'services/pubsub', 'net/gossip', 'node/group',
  'node/frame', 'node/sessions', 'node/health', 'node/core', 'node/requests',
  'node/messaging', 'node/client', 'node/membership', 'node/discovery', 'node/directory',
  'services/seal', 'platform/os', 'disk/files', 'disk/log', 'disk/store', 'disk/vfs', 'disk/pages',
  'disk/db', 'disk/snapshot', 'disk/peer_cache', 'host/driver', 'host/api',
  'host/runtime', 'cpp', 'cli', 'sim', 'mutants', 'headers', 'tidy', 'process', 'backups',
  'gateway', 'released', 'readme', 'interop', 'fuzz', 'python', 'nodejs', 'sessions',
  'languages', 'anchat']
if os == 'windows'
  # What touches the system. scripts/test-windows runs it.
  test_folders = ['lib', 'net/multi', 'platform/os', 'disk/files', 'disk/log', 'disk/store', 'host/api',
                  'cpp', 'windows']
endif
# Simulated clusters. scripts/test runs them once: under the address sanitizer, or as the library
# ships if they are slow there and are listed here.
of_clusters = ['core', 'directory', 'discovery', 'group', 'membership', 'messaging', 'requests', 'sql']
large_clusters = {
  'core': ['handles'],
  'directory': ['behind', 'copies', 'file_marks', 'forwarders', 'leaps', 'lives', 'members',
                'move_damage', 'move_recovery', 'moves', 'old_copies', 'own_replicas', 'placer',
                'recovery', 'removals', 'reports', 'returns', 'reused_names', 'successors',
                'verdicts', 'zones'],
  'discovery': ['discovery', 'mdns_link'],
  'group': ['archive', 'disk', 'divergence', 'repair', 'resync', 'sqlite_builds', 'voters'],
  'membership': ['lagging', 'learner', 'old_image', 'reach', 'tenants', 'wall_clocks'],
  'messaging': ['pubsub_link', 'pubsub_rights'],
  'requests': ['merge', 'metrics', 'ns_requests', 'partitions', 'refused_changes'],
  'sql': ['authorize', 'damaged', 'deadlines', 'expiry', 'horizon', 'kv_history', 'lane',
          'late_copies', 'lease', 'lease_times', 'moving', 'refill', 'stream_writes', 'trials']}
foreach folder : test_folders
  suite = folder.split('/')[-1]
  test_programs = {}
  subdir(folder)
  foreach name, program : test_programs
    sources = []
    foreach file : program['files']
      sources += folder / file + '_test' + program.get('ending', '.c')
    endforeach
    if join_cpp and program.get('ending', '.c') == '.cpp'
      sources = custom_target(input: sources, output: name + '_joined.cpp',
        command: [join_sources, '@OUTPUT@', '--tests', '@INPUT@'])
    endif
    built = executable(name, program.get('sources', []), sources, override_options: unoptimized,
      dependencies: [program['dependencies'], dep_main],
      include_directories: program.get('include_directories', []),
      implicit_include_directories: false, link_args: program.get('link_args', []),
      cpp_args: program.get('cpp_args', []))
    foreach file : program['files']
      how = {'timeout': 60, 'suite': suite} + program.get('run', {})
      how += program.get('run_otherwise', {}).get(file, {})
      if suite in of_clusters
        how += {'suite': [how['suite'], file in large_clusters.get(suite, []) ? 'large' : 'once']}
      endif
      test(suite + '-' + file, built, args: file, kwargs: how)
    endforeach
  endforeach
endforeach
