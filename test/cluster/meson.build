test_programs += {'cluster_tests': {'files': ['commands', 'encode', 'invite', 'member_list', 'members', 'message', 'server_id', 'tenancy',
            'voters'],
  'dependencies': [dep_inside, dep_test]}}
