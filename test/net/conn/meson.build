# pair.c: two stacks back to back, shared by the tests of the stack.
test_programs += {'conn_tests': {'files': ['memory', 'multistream', 'noise_state', 'noise', 'yamux_frame', 'yamux',
                'yamux_window', 'yamux_send', 'yamux_state', 'stack', 'stack_input', 'stack_streams', 'pitfalls'],
  'sources': files('pair.c'), 'dependencies': [dep_inside, dep_test, dep_fault],
  'run': {'timeout': 120}}}
