# It also needs DEBROS and DEBROS_LOAD of a build for Linux: scripts/test-windows sets them.
windows_member = executable('member', 'member.c', dependencies: [dep_debros, dep_uv])
test('windows-cluster', find_program('cluster_test.py'), depends: windows_member, suite: 'cluster', timeout: 300,
  env: {'DEBROS_MEMBER': windows_member.full_path(), 'PYTHONDONTWRITEBYTECODE': '1',
        'PYTHONPATH': meson.project_source_root() / 'test/process/harness'})
