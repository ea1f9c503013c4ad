# debros.hpp, the header-only C++ face of debros.h, and its example.
inc_cpp = include_directories('include')
dep_debros_cpp = declare_dependency(include_directories: inc_cpp, dependencies: dep_debros)
install_subdir('include/debros', install_dir: get_option('includedir'))

# The SQL session of the gateway, the shell and the drivers. It is not installed.
session_sources = files('session/counters.cpp', 'session/piece.cpp', 'session/rewriting.cpp',
  'session/session.cpp', 'session/temp_tables.cpp', 'session/text.cpp', 'session/tokens.cpp')
if join_cpp
  session_sources = custom_target(input: session_sources, output: 'session_joined.cpp',
    command: [join_sources, '@OUTPUT@', '@INPUT@'])
endif
lib_session = static_library('sql_session', session_sources, pic: true, build_by_default: false,
  dependencies: dep_debros.partial_dependency(includes: true, compile_args: true))
dep_session = declare_dependency(link_with: lib_session, include_directories: '.')

# Examples run only in tests, where the optimizer would need more time than it saves.
cpp_example = {'dependencies': dep_debros_cpp, 'override_options': 'optimization=0'}
hello = executable('hello', 'example/hello.cpp', kwargs: cpp_example,
  build_by_default: get_option('tests'))
