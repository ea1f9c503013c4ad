test_programs += {'log_tests': {
  'files': ['log', 'log_head', 'log_loss', 'log_read', 'log_recover', 'log_runs',
            'log_settle', 'log_spare', 'log_vote', 'record', 'segment', 'vote'],
  'sources': files('log_fixture.c', '../../lib/sim_disk.c'), 'dependencies': [dep_inside, dep_test]}}
