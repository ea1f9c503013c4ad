# examples/anchat, in real terminals and on real nodes.
if not with_cli or not is_variable('python_package')
  subdir_done()
endif
anchat_env = environment(python_cache + {'DEBROS': debros.full_path()})
anchat_env.set('PYTHONPATH', meson.project_build_root() / 'bindings/python',
  meson.project_source_root() / 'examples/anchat', meson.project_source_root() / 'test/process/harness')
foreach name : ['admin', 'chat', 'failover', 'layout', 'rules', 'screen', 'source', 'wallet']
  test('anchat_' + name, python_module, args: files(name + '_test.py'), suite: 'anchat',
    depends: [python_package, debros], env: anchat_env, timeout: 300)
endforeach
