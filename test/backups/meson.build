# Generated databases go out of one cluster and into a new one. scripts/soak has more seeds.
if not with_cli
  subdir_done()
endif
test('backups-oracle', python, args: [files('oracle.py'), '--first', '13', '--count', '4'],
  depends: debros, env: process_env, suite: ['backups', 'process'], timeout: 600)
test('backups-streams', python, args: files('streams_test.py'),
  depends: debros, env: process_env, suite: ['backups', 'process'], timeout: 600)
