os_tests = ['mutex', 'process', 'search', 'thread', 'wake_pair'] + (os == 'windows' ? [] : ['thread_posix'])
test_programs += {'os_tests': {'files': os_tests,
  'dependencies': declare_dependency(link_with: [lib_os, lib_base], dependencies: [dep_threads, dep_test])}}
