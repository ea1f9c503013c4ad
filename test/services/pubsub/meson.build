test_programs += {'pubsub_tests': {
  'files': ['batch', 'beats', 'catch_up', 'failover', 'flush', 'greeting', 'groups', 'incarnations', 'interest', 'memory',
            'message', 'message_pb', 'missing', 'patterns', 'pending', 'presence', 'publish', 'pubsub', 'recent', 'relay', 'replay',
            'request_reply', 'rights', 'search', 'sequences', 'stats', 'streams', 'subscriptions', 'tail', 'topic',
            'topics', 'uplink'],
  'sources': files('mesh.c'), 'dependencies': [dep_inside, dep_test]}}
