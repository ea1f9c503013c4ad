test_programs += {'access_tests': {'files': ['access', 'roles'], 'dependencies': [dep_inside, dep_test]}}
