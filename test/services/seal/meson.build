test_programs += {'seal_tests': {'files': ['change', 'keyring', 'replay', 'value'],
  'dependencies': declare_dependency(link_whole: [lib_base, lib_crypto, lib_multi, lib_seal],
    dependencies: [dep_proto, dep_crypto, dep_test, dep_fault])}}
