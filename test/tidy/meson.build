# The rules of the house (house.py) as tests. A sanitizer's own symbols would be found in
# the archives: there only the sources are read.
tidy_args = [meson.project_source_root()]
if get_option('b_sanitize') == 'none' and not get_option('b_coverage')
  tidy_args += ['--archives', layers]
endif
tidy_env = ['PYTHONDONTWRITEBYTECODE=1']
test('tidy', find_program('tidy.py'), args: tidy_args, env: tidy_env, suite: 'tidy', timeout: 120)
test('tidy_test', find_program('tidy_test.py'), env: tidy_env, suite: 'tidy', timeout: 120)
test('folders_test', find_program('folders_test.py'), env: tidy_env, suite: 'tidy')
foreach table : ['settings', 'records']
  test(table + '_generated', find_program('../../scripts' / table + '.py'), args: '--check', env: tidy_env, suite: 'tidy')
endforeach
test('ratios_test', find_program('ratios_test.py'), env: tidy_env, suite: 'tidy')
test('records_test', find_program('records_test.py'), env: tidy_env, suite: 'tidy')
# The linters, on the files that are newer than version 0.7.0. clang-tidy reads generated headers.
foreach linter : ['clang-format', 'clang-tidy', 'ruff', 'shellcheck']
  test(linter, find_program('lint.py'), env: tidy_env, suite: 'tidy',
    timeout: linter == 'clang-tidy' ? 400 : 120,
    args: [linter, meson.project_source_root(), meson.project_build_root()],
    priority: linter == 'clang-tidy' ? 2 : 0, # it takes longest
    depends: linter == 'clang-tidy' ? layers : [])
endforeach
test('lint_test', find_program('lint_test.py'), env: tidy_env, suite: 'tidy')
