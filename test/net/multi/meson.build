dep_multi_test = declare_dependency(link_whole: [lib_base, lib_crypto, lib_multi],
  dependencies: [dep_proto, dep_crypto, dep_test])
test_programs += {'multi_tests': {'files': ['base58', 'js_vectors', 'maddr_proto', 'multiaddr', 'multibase', 'peer_id'],
  'dependencies': dep_multi_test}}
