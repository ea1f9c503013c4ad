test_programs += {'transfer_tests': {'files': ['descriptor', 'events', 'job', 'message', 'receiver', 'sender', 'transfer', 'window'],
  'dependencies': [dep_inside, dep_test]}}
