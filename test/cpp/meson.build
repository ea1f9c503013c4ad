# The wrapper against a fake of debros.h: every order of events, without a network.
foreach std : ['c++17', 'c++20']
  name = 'debros_' + std.replace('+', 'p') + '_test'
  test(name, executable(name, 'debros_test.cpp', 'fake_debros.cpp',
      include_directories: [inc_cpp, '../../libdebros/include'],
      dependencies: [dep_cmocka, dep_threads, dep_main], override_options: unoptimized + ['cpp_std=' + std]),
    args: 'debros', suite: ['cpp', std == 'c++17' ? 'soak' : 'once'], timeout: 60)
endforeach
# Coroutines, and the library itself.
test('cpp-coroutine', executable('coroutine_test', 'coroutine_test.cpp',
    dependencies: [dep_debros_cpp, dep_test, dep_threads, dep_main], override_options: unoptimized + ['cpp_std=c++20']),
  args: 'coroutine', suite: ['cpp', 'once'], timeout: 60)
test('cpp-tx', executable('tx_test', 'tx_test.cpp',
    dependencies: [dep_debros_cpp, dep_test, dep_threads, dep_main], override_options: unoptimized),
  args: 'tx', suite: ['cpp', 'once'], timeout: 60)
test('cpp-embedded', executable('embedded_test', 'embedded_test.cpp',
    dependencies: [dep_debros_cpp, dep_test, dep_threads, dep_main], override_options: unoptimized),
  args: 'embedded', suite: ['cpp', 'once'], timeout: 60)

# The example, run as a reader would run it.
test('hello', find_program('hello_test.sh'), args: hello, suite: ['cpp', 'large'], timeout: 60)
test('cpp-cluster', find_program('cluster_test.sh'), args: cluster_cpp, suite: ['cpp', 'large'], timeout: 120)
