test_programs += {'command_tests': {
  'files': ['change', 'check', 'codec', 'codec_pb', 'codec_reply', 'codec_statement', 'command', 'description', 'full', 'feature_gates', 'job', 'like_mark', 'reason', 'redact',
            'statement_limits', 'token', 'tx', 'types'],
  'include_directories': lib_command.private_dir_include(), 'dependencies': dep_sim}}
