test_programs += {'transfer_tests': {'files': ['descriptor', 'events', 'job', 'message', 'named', 'receiver', 'sender', 'transfer', 'want', 'window'],
  'dependencies': [dep_inside, dep_test]}}
