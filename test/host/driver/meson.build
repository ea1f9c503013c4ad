# Linked with the layers that the driver may use, and no other.
lib_driver_bench = static_library('dbr_driver_bench', 'bench.c',
  dependencies: [dep_test, dep_threads])
dep_driver_test = declare_dependency(
  link_with: [lib_driver_bench, lib_driver, lib_files, lib_os, lib_multi, lib_crypto, lib_base],
  dependencies: [dep_uv, dep_crypto, dep_proto, dep_threads, dep_test])
dep_resolver = cc.find_library('dl', required: false)
if os == 'linux' and dep_uv.type_name() == 'internal'
  dep_resolver = declare_dependency(compile_args: '-DRESOLVER_WRAPS',
    link_args: ['-Wl,--wrap=getaddrinfo', '-Wl,--wrap=freeaddrinfo'])
endif
driver_linux_tests = with_quic ? ['udp'] : []
driver_linux_tests += os == 'linux' and not get_option('portable') ? ['loan'] : []
test_programs += {'driver_tests': {'files': ['address', 'busy_poll', 'chain', 'clock', 'conn', 'interfaces', 'listen', 'loop',
                                             'mailbox', 'multicast', 'name', 'socket', 'source_port', 'tcp',
                                             'wake', 'worker'] + driver_linux_tests,
  # resolver.c: names that the tests need, among the system's.
  'sources': files('resolver.c'),
  'dependencies': [dep_driver_test, dep_resolver],
  'run': {'timeout': 120}}}
