# Those of the machine itself are in the simulated world of test/sim.
test_programs += {'sql_tests': {
  'files': ['abandon', 'answers', 'authorize', 'change', 'codec', 'codec_pb', 'codec_reply', 'codec_statement',
            'connection_state', 'like_mark',
            'deadlines', 'delays', 'direct', 'execute', 'expiry', 'forward', 'full', 'job', 'kv_history', 'leader',
            'lease', 'lease_notices',
            'near', 'opcode', 'outcomes', 'pending', 'reason', 'refusals', 'room', 'sql', 'token', 'tx', 'types', 'unequal',
            'upstream', 'watch'],
  'include_directories': lib_sql.private_dir_include(), 'dependencies': dep_sim,
  'run': {'timeout': 120}}}
