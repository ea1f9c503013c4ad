# What the manual shows, as a reader runs it. Not under a sanitizer: its programs are built
# by a bare cc.
if with_cli and get_option('b_sanitize') == 'none'
  test('readme_test', find_program('readme_test.py'), suite: 'process', timeout: 180,
    args: [meson.project_source_root(), meson.project_build_root()],
    depends: [debros, libdebros], is_parallel: false, priority: -1, env: 'PYTHONDONTWRITEBYTECODE=1')
  test('troubleshooting_test', find_program('troubleshooting_test.py'), suite: 'process',
    args: [meson.project_source_root(), meson.project_build_root()], timeout: 180,
    depends: debros, is_parallel: false, priority: -1, env: 'PYTHONDONTWRITEBYTECODE=1')
  test('docs_test', find_program('docs_test.py'), suite: 'process', timeout: 300,
    args: meson.project_source_root(), depends: debros,
    env: {'DEBROS': debros.full_path(), 'PYTHONDONTWRITEBYTECODE': '1',
          'PYTHONPATH': meson.project_source_root() / 'test/process/harness'})
  test('lost_keys_test', find_program('lost_keys_test.py'), suite: 'process', timeout: 300,
    args: meson.project_source_root(), depends: debros,
    env: {'DEBROS': debros.full_path(), 'PYTHONDONTWRITEBYTECODE': '1',
          'PYTHONPATH': meson.project_source_root() / 'test/process/harness'})
  foreach name : ['console', 'start', 'operate', 'homes']
    test(name + '_test', find_program(name + '_test.py'), suite: 'process', timeout: 600,
      args: meson.project_source_root(), depends: [debros, libdebros],
      env: {'DEBROS': debros.full_path(), 'PYTHONDONTWRITEBYTECODE': '1',
            'PYTHONPATH': meson.project_source_root() / 'test/process/harness'})
  endforeach
  if is_variable('python_package')
    test('first_commands_test', python_module, args: files('first_commands_test.py'), suite: 'process',
      timeout: 600, priority: 1, depends: [debros, libdebros, python_package],
      env: python_cache + {'DEBROS': debros.full_path(),
            'PYTHONPATH': meson.project_source_root() / 'test/process/harness'})
  endif
  test('recover_test', find_program('recover_test.py'), suite: ['process', 'soak'], timeout: 1200,
    args: meson.project_source_root(), depends: debros,
    env: {'DEBROS': debros.full_path(), 'PYTHONDONTWRITEBYTECODE': '1',
          'PYTHONPATH': meson.project_source_root() / 'test/process/harness'})
  test('install_test', find_program('install_test.py'), suite: 'process',
    args: [find_program('meson').full_path(), meson.project_build_root()], depends: [debros, libdebros, completions], timeout: 180)
  # The package is made from Debian's libraft.
  if import('fs').exists('/etc/debian_version') and dep_raft.type_name() != 'internal'
    test('deb_test', find_program('deb_test.py'), suite: 'process', timeout: 180,
      args: [meson.project_source_root(), debros_whole])
  endif
endif

# These tests only read the pages.
foreach name : ['limits_test', 'links_test']
  test(name, find_program(name + '.py'), suite: 'tidy', env: 'PYTHONDONTWRITEBYTECODE=1', timeout: 120)
endforeach
