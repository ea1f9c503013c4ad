files_of_system = os == 'windows' ? ['fs_windows'] : ['clofork', 'denied', 'fs_posix', 'lock']
files_of_system += os == 'linux' ? ['no_links'] : []
test_programs += {'files_tests': {'files': ['atomic_file', 'fs', 'fs_local', 'path'] + files_of_system,
  'sources': files('../../lib/sim_disk.c'), 'dependencies': [dep_inside, dep_test]}}
