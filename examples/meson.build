# Programs to start from; each runs as a test, in its build folder.
foreach name : ['hello', 'topics']
  example = executable(name, name + '.c', dependencies: dep_debros,
    build_by_default: get_option('tests'))
  if get_option('tests')
    test('example-' + name, example, suite: 'examples', workdir: meson.current_build_dir(),
      timeout: 60)
  endif
endforeach

# They go on while nodes die, as those in python/ and node/: test/languages.
steady_c = executable('steady', 'steady.c', dependencies: dep_debros, build_by_default: get_option('tests'))
steady_cpp = executable('steady-cpp', 'steady.cpp', kwargs: cpp_example, build_by_default: get_option('tests'))

# docs/use/cpp.md shows them; test/readme runs its commands.
executable('client', 'client.c', dependencies: dep_debros, build_by_default: get_option('tests'))
executable('client-cpp', 'client.cpp', kwargs: cpp_example, build_by_default: get_option('tests'))

# Three members in one program: test/cpp runs it twice.
cluster_cpp = executable('cluster', 'cluster.cpp', kwargs: cpp_example, build_by_default: get_option('tests'))
