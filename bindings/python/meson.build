# The Python package `debros`: import debros. Built where the tests are, and by pip.
want_python = get_option('python').disable_auto_if(not get_option('tests') or get_option('b_sanitize') != 'none')
if want_python.disabled()
  subdir_done()
endif
python_module = import('python').find_installation('', required: want_python, pure: false)
python_found = python_module.found() and python_module.language_version().version_compare('>=3.11')
dep_pybind11 = dependency('pybind11', version: '>=2.10', required: want_python,
  not_found_message: 'the Python package needs pybind11: ./scripts/setup test installs it')
dep_python = dependency('', required: false)
if python_found
  dep_python = python_module.dependency(required: false)
endif
if not (python_found and dep_pybind11.found() and dep_python.found())
  if want_python.enabled()
    error('the Python package needs Python 3.11 or later with its headers: ./scripts/setup python installs them')
  endif
  subdir_done()
endif
native_sources = files('src/block_end.cpp', 'src/blocking.cpp', 'src/config.cpp', 'src/connection.cpp', 'src/convert.cpp', 'src/feed.cpp', 'src/log.cpp',
  'src/module.cpp', 'src/requests.cpp', 'src/roles.cpp', 'src/scope.cpp', 'src/seal.cpp', 'src/sql_session.cpp', 'src/stream.cpp', 'src/streams.cpp', 'src/tx.cpp')
if join_cpp
  native_sources = custom_target(input: native_sources, output: 'native_joined.cpp',
    command: [join_sources, '@OUTPUT@', '@INPUT@'])
endif
blocking_py = files('blocking.py')
subdir('debros')
