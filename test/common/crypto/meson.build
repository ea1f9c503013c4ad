dep_crypto_test = declare_dependency(link_whole: [lib_base, lib_crypto],
  dependencies: [dep_proto, dep_crypto, dep_test])
test_programs += {'crypto_tests': {'files': ['aead', 'aead_context', 'box', 'crc32c', 'dh', 'digest', 'hash', 'keypair', 'system'],
  'dependencies': dep_crypto_test}}
