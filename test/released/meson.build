# Main counts as released: what it has written opens, and programs written for it run.
if not with_cli
  subdir_done()
endif
client_0_1 = executable('client_0_1', '0.1/client.c', link_with: libdebros)
client_0_4 = executable('client_0_4', '0.4/client.c', link_with: libdebros)
client_0_7 = executable('client_0_7', '0.7/client.c', link_with: libdebros)
client_0_9_1 = executable('client_0_9_1', '0.9.1/client.c', link_with: libdebros)
test('released', python, args: files('released_test.py'),
  depends: [debros, client_0_1, client_0_4, client_0_7, client_0_9_1],
  env: {'DEBROS': debros.full_path(), 'CLIENT_0_1': client_0_1.full_path(),
        'CLIENT_0_4': client_0_4.full_path(), 'CLIENT_0_7': client_0_7.full_path(),
        'CLIENT_0_9_1': client_0_9_1.full_path(), 'PRIVATE_SQLITE': has_private_sqlite.to_string(),
        'PYTHONDONTWRITEBYTECODE': '1'}, suite: 'released', timeout: 120)
test('released-archive', python, args: files('archive_test.py'), depends: debros,
  env: {'DEBROS': debros.full_path(), 'PYTHONDONTWRITEBYTECODE': '1'}, suite: 'released', timeout: 120)
if is_variable('python_package') and get_option('b_sanitize') == 'none'
  test('released-programs', python_module, args: files('programs_test.py'),
    depends: [debros, python_package, node_addon],
    env: {'DEBROS': debros.full_path(), 'DEBROS_NATIVE': node_addon.full_path(),
          'PYTHONPATH': meson.project_build_root() / 'bindings/python',
          'MALLOC_PERTURB_': '0'} + python_cache, suite: 'released', timeout: 120)
endif
