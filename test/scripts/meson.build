# The scripts that build and test, on small projects. They do not depend on the options of a build.
if get_option('b_sanitize') == 'none'
  foreach name : ['commands', 'proto_to_c', 'soak', 'sqlite_source']
    test('scripts-' + name, find_program('python3'), args: files(name + '_test.py'),
      env: 'PYTHONDONTWRITEBYTECODE=1', suite: 'scripts', timeout: 120)
  endforeach
endif
