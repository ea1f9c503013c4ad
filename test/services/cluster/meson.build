test_programs += {'cluster_tests': {'files': ['builder', 'census', 'commands', 'drops', 'duplicate_identity', 'encode',
            'expired', 'invite',
            'leap', 'listings', 'member_list', 'members', 'message', 'placement', 'revocation', 'schema', 'server_id', 'stamp',
            'tenancy', 'voters'],
  'dependencies': [dep_inside, dep_test]}}
