# The public headers compile alone, strictly, in both languages; the library exports what
# debros.h declares and nothing else.
strict = ['-pedantic', '-Wall', '-Wextra', '-Werror']
foreach source : ['header_test.c', 'header_test.cpp']
  test(source, executable(source.underscorify(), source, c_args: strict, cpp_args: strict,
      dependencies: dep_debros), suite: 'headers', timeout: 60)
endforeach
test('wrapper_test.cpp', executable('wrapper_test', 'wrapper_test.cpp', cpp_args: strict,
    dependencies: dep_debros_cpp), suite: 'headers', timeout: 60)
test('exports_test', find_program('exports_test.py'), suite: 'headers', timeout: 60,
  args: [libdebros, meson.project_source_root() / 'libdebros/include/debros.h'])
test('handles_test', find_program('handles_test.py'), suite: 'headers', timeout: 60,
  args: [meson.project_source_root()])
