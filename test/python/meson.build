# The Python package as its users meet it: real nodes, and the tools that they check with.
if not is_variable('python_package')
  subdir_done()
endif
python_env = environment(python_cache + {'PYTHONWARNINGS': 'error::RuntimeWarning'})
python_env.set('PYTHONPATH', meson.project_build_root() / 'bindings/python')
python_run = {'depends': python_package, 'env': python_env, 'suite': 'python', 'timeout': 60}
foreach name : ['arguments', 'async', 'dbapi', 'django', 'endings', 'gevent', 'interrupts', 'kept', 'large', 'lease', 'limits', 'migration', 'package', 'pools', 'pragma', 'programs', 'restore', 'roles', 'seal', 'secrets', 'session', 'sqlalchemy', 'streams', 'tx', 'waiting']
  test('python_' + name, python_module, args: files(name + '_test.py'), kwargs: python_run)
endforeach
foreach name : ['coverage', 'docs', 'types']
  test('python_' + name, python_module, kwargs: python_run,
    args: [files(name + '_test.py'), meson.project_source_root(), meson.project_build_root()])
endforeach
test('python_moves', python_module, args: files('moves_test.py'), depends: python_package,
  env: python_env, suite: ['python', 'soak'], timeout: 1800)
test('python_capture', python_module, args: files('capture_test.py'), kwargs: python_run)
