# In the build folder this is the package as it is installed: PYTHONPATH=build/bindings/python.
# `meson install` installs it with -Dpython=enabled, which is what pip asks for.
install_python = get_option('python').enabled()
package_dir = python_module.get_install_dir(pure: false) / 'debros'
python_native = python_module.extension_module('_native', native_sources, dependencies: [dep_debros_cpp, dep_session, dep_pybind11, dep_python],
  build_by_default: install_python, install: install_python, subdir: 'debros',
  # Python's SQLite must not replace the one in a static library. macOS and Windows never do that.
  link_args: os in ['darwin', 'windows'] ? [] : '-Wl,--exclude-libs,ALL',
  override_options: install_python ? [] : ['optimization=1']) # its templates take the compiler a minute
python_package = [python_native]
fs = import('fs')
foreach name : ['__init__.py', '__main__.py', '_async.py', '_async_feeds.py', '_async_kv.py', '_async_requests.py', '_async_roles.py', '_async_seal.py', '_async_streams.py', '_async_tx.py', '_async_verify.py', '_errors.py', '_gevent.py', '_guard.py', '_holders.py', '_kept.py', '_large.py', '_log.py', '_loop.py', '_native.pyi', '_open.py', '_reply.py', '_retry.py', '_secret.py', '_session.py', '_settings.py', '_sql.py', '_sqlalchemy_driver.py', '_sqlalchemy_schemas.py', '_sqlite3_hooks.py', '_taker.py', '_text_cache.py', '_threads.py', '_values.py', '_wait.py', '_watch.py', 'dbapi.py', 'py.typed', 'sqlalchemy.py']
  python_package += fs.copyfile(name, install: install_python, install_dir: package_dir, install_tag: 'python-runtime')
endforeach
# Each call is written once, for asyncio.
foreach part : ['', '_feeds', '_kv', '_requests', '_roles', '_seal', '_streams', '_tx', '_verify']
  python_package += custom_target('_blocking' + part + '.py', input: [blocking_py, '_async' + part + '.py'],
    output: '_blocking' + part + '.py', command: [python_module, '@INPUT@', '@OUTPUT@'], build_by_default: install_python,
    install: install_python, install_dir: package_dir, install_tag: 'python-runtime')
endforeach
subdir('django')
alias_target('python-package', python_package)
