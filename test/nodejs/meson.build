# The Node.js package as users have it, against real nodes.
if not with_cli
  subdir_done()
endif
node_run = find_program('run')
# At its end Node.js looks into an environment that it has just freed, where a finalizer of an
# addon still waits (EnqueueFinalizer() in its node_api.cc): Meson must not fill freed memory.
node_env = {'DEBROS': debros.full_path(), 'DEBROS_WHOLE': debros_whole.full_path(),
  'DEBROS_NATIVE': node_addon.full_path(), 'MALLOC_PERTURB_': '0'}
node_tests = ['sql', 'transaction', 'lease', 'drizzle', 'kysely', 'knex', 'prisma', 'migration', 'kv', 'options', 'arguments', 'topics', 'streams', 'roles', 'seal', 'secrets', 'life', 'endings', 'embedded', 'docs']
if get_option('b_sanitize') == 'none'
  node_tests += ['package', 'style', 'coverage']
endif
# --test-timeout limits a whole file, and scripts/test does not multiply it for a busy machine.
foreach name : node_tests
  test('node-' + name, node_run, args: ['--test', '--test-timeout=240000', files(name + '_test.js')],
    suite: 'node', timeout: 60, depends: [node_addon, name == 'package' ? debros_whole : debros], env: node_env)
endforeach
