sessions_large = {'suite': ['sessions', 'large']}
test_programs += {'sessions_tests': {
  'files': ['overlap', 'result_cursor', 'streams', 'transaction', 'tx_history', 'tx_steps', 'watch'],
  'dependencies': dep_sim, 'run': {'timeout': 120},
  'run_otherwise': {'result_cursor': sessions_large, 'streams': sessions_large,
    'transaction': sessions_large, 'tx_steps': sessions_large, 'watch': sessions_large,
    'overlap': {'suite': ['sessions', 'once']}}}}
