# Those of the machine itself are in the simulated world of test/sim.
test_programs += {'sql_tests': {
  'files': ['abandon', 'answers', 'authorize', 'batch_size', 'cancel',
            'connection_state', 'damaged', 'deaths', 'horizon', 'late_copies',
            'deadlines', 'delays', 'direct', 'execute', 'expiry', 'forward', 'kv_history', 'lane', 'lane_stage', 'leader',
            'lease', 'lease_notices', 'lease_times', 'moving', 'owners',
            'near', 'outcomes', 'pending', 'pins', 'read_lanes', 'refusals', 'room', 'sql', 'unequal',
            'refill', 'slow', 'stream_writes', 'trials', 'upstream', 'watch'],
  'dependencies': dep_sim,
  'run': {'timeout': 120}}}
