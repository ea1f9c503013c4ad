test_programs += {'access_tests': {'files': ['access', 'limits', 'partitions', 'pools', 'roles'], 'dependencies': [dep_inside, dep_test]}}
