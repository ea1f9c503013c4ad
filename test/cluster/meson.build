test_programs += {'cluster_tests': {'files': ['builder', 'commands', 'duplicate_identity', 'encode', 'invite',
            'leap', 'listings', 'member_list', 'members', 'message', 'placement', 'revocation', 'schema', 'server_id', 'tenancy', 'voters'],
  'dependencies': [dep_inside, dep_test]}}
