# Generated scripts run on SQLite and through each entrance. scripts/soak has 2,000 seeds.
if not (is_variable('node_env') and is_variable('python_package'))
  subdir_done()
endif
sessions_run = {'depends': [debros, python_package, node_addon], 'timeout': 120,
  'env': node_env + python_cache + {'PYTHONPATH': meson.project_build_root() / 'bindings/python'}}
test('sessions-oracle', python_module, args: [files('oracle.py'), '--count', '8'],
  suite: ['oracle', 'process'], kwargs: sessions_run)
test('sessions-read-levels', python_module, args: files('read_levels.py'),
  suite: ['oracle', 'process'], kwargs: sessions_run)
test('capture-oracle', python_module, args: [files('capture.py'), '--count', '3'],
  suite: ['oracle', 'process'], kwargs: sessions_run)
