# The same programs in every language, at one cluster.
if not with_cli or not is_variable('python_package') or get_option('b_sanitize') != 'none'
  subdir_done()
endif
node_run = find_program('../nodejs/run')
test('steady', python, suite: 'languages', timeout: 120,
  args: [files('steady_test.py'), 'c', steady_c, '--', 'cpp', steady_cpp,
         '--', 'python', python_module.full_path(), files('../../examples/python/steady.py'),
         '--', 'node', node_run.full_path(), files('../../examples/node/steady.js')],
  depends: [debros, node_addon] + python_package,
  env: {'DEBROS': debros.full_path(), 'DEBROS_NATIVE': node_addon.full_path(), 'MALLOC_PERTURB_': '0',
        'PYTHONPATH': ':'.join([meson.project_build_root() / 'bindings/python', meson.project_source_root() / 'test/process/harness']),
        'PYTHONDONTWRITEBYTECODE': '1'})
