# Linked with base/ alone: it stands on nothing.
dep_base_test = declare_dependency(link_whole: lib_base,
  dependencies: [dep_proto, dep_test, dep_fault])
test_programs += {'base_tests': {'files': ['alloc', 'arena', 'buf', 'check', 'detail', 'err', 'event',
                                           'exhaustion', 'failpoint', 'hash', 'histogram', 'large_hash', 'list', 'log_limit', 'logger',
                                           'proto', 'proto_writer', 'reader', 'ring', 'rng', 'schedule', 'secret',
                                           'text', 'window'],
  'sources': [proto_gen.process('proto_message.proto')], 'dependencies': dep_base_test}}
