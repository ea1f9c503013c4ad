# Main counts as released: what it has written opens, and programs written for it run.
if not with_cli
  subdir_done()
endif
client_0_1 = executable('client_0_1', '0.1/client.c', link_with: libdebros)
client_0_4 = executable('client_0_4', '0.4/client.c', link_with: libdebros)
client_0_7 = executable('client_0_7', '0.7/client.c', link_with: libdebros)
client_0_9_1 = executable('client_0_9_1', '0.9.1/client.c', link_with: libdebros)
test('released', python, args: files('released_test.py'),
  depends: [debros, client_0_1, client_0_4, client_0_7, client_0_9_1],
  env: {'DEBROS': debros.full_path(), 'CLIENT_0_1': client_0_1.full_path(),
        'CLIENT_0_4': client_0_4.full_path(), 'CLIENT_0_7': client_0_7.full_path(),
        'CLIENT_0_9_1': client_0_9_1.full_path(),
        'PYTHONDONTWRITEBYTECODE': '1'}, suite: 'released', timeout: 120)
