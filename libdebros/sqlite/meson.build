# Chooses SQLite, and compiles the private one: docs/internals/sqlite.md.
#
#   dep_sqlite          to compile
#   dep_sqlite_static   to link what ships
#   dep_sqlite_shared   to link tests: it is quicker, and their malloc() does not reach SQLite
has_private_sqlite = false
has_preupdate_hook = true
want_sqlite = get_option('private_sqlite').disable_auto_if(
  get_option('wrap_mode') == 'nofallback' and 'sqlite3' not in get_option('force_fallback_for'))
if want_sqlite.allowed()
  got_sqlite = run_command(find_program('../../scripts/sqlite-source'),
    get_option('wrap_mode') == 'nodownload' ? '--offline' : [], check: false)
  has_private_sqlite = got_sqlite.returncode() == 0
  if not has_private_sqlite
    want_sqlite.require(false, error_message: got_sqlite.stderr())
    warning('\n' + got_sqlite.stderr())
  endif
endif
if not has_private_sqlite
  dep_sqlite = dependency('sqlite3', version: '>=3.37', not_found_message: missing)
  has_preupdate_hook = cc.has_function('sqlite3_preupdate_hook', dependencies: dep_sqlite)
  if not has_preupdate_hook
    warning('The system\'s SQLite lacks SQLITE_ENABLE_PREUPDATE_HOOK, so streams cannot capture row changes.')
  endif
  dep_sqlite_static = dep_sqlite
  dep_sqlite_shared = dep_sqlite
  warning('With the system\'s SQLite, max_time stops neither json_patch(), a full-text search nor the planner.' +
    (dep_sqlite.version().version_compare('<3.53') ?
     ' A very deep search text or JSON path that SQL computes can end a node.' : '') +
    ' See docs/reference/system-sqlite.md')
  summary('SQLite', dep_sqlite.version() + ', of the system', section: 'Build')
  subdir_done()
endif

sqlite_source = meson.project_source_root() / '.deps/sqlite'
configure_file(input: sqlite_source / 'sqlite3.h', output: 'sqlite3.h', command: ['cp', '-p', '@INPUT@', '@OUTPUT@'])

# Like a library of the system, it is optimized in each build, and has no sanitizer.
sqlite_args = []
foreach arg : get_option('c_args')
  sqlite_args += arg.startswith('-g') or arg.contains('sanitize') ? [] : arg
endforeach
sqlite_args += '-O' + meson.get_external_property('sqlite_optimization', '2') # scripts/cross --quick
sqlite_args += ['-w', '-fPIC', '-fno-plt', '-fno-semantic-interposition', '-fno-strict-aliasing']
sqlite_posix = ['-DHAVE_GMTIME_R', '-DHAVE_ISNAN', '-DHAVE_LOCALTIME_R', '-DHAVE_STDINT_H', '-DHAVE_USLEEP']
sqlite_args += {
  'windows': ['-DHAVE_ISNAN', '-DHAVE_STDINT_H'],
  # The same locks and the same malloc() as on Linux.
  'darwin': [sqlite_posix, '-DSQLITE_ENABLE_LOCKING_STYLE=0', '-DSQLITE_WITHOUT_ZONEMALLOC',
             meson.is_cross_build() ? '-fvisibility=hidden' : []],
}.get(os, ['-DHAVE_FDATASYNC', sqlite_posix])
# With statistics, SQLite takes a global mutex for each allocation.
sqlite_args += '-DSQLITE_DEFAULT_MEMSTATUS=0'
# The SQL of Debian's builds: the members of a cluster must accept the same statements.
foreach name : ['ALLOW_ROWID_IN_VIEW', 'ENABLE_COLUMN_METADATA', 'ENABLE_DBSTAT_VTAB', 'ENABLE_FTS3_PARENTHESIS',
                'ENABLE_FTS4', 'ENABLE_FTS5', 'ENABLE_MATH_FUNCTIONS', 'ENABLE_RTREE', 'ENABLE_STMTVTAB',
                'ENABLE_UPDATE_DELETE_LIMIT', 'LIKE_DOESNT_MATCH_BLOBS', 'MAX_VARIABLE_NUMBER=250000',
                'ENABLE_PREUPDATE_HOOK', 'SECURE_DELETE', 'SOUNDEX', 'THREADSAFE=1', 'USE_URI']
  sqlite_args += '-DSQLITE_' + name
endforeach
sqlite_changed = custom_target(input: sqlite_source / 'sqlite3.c', output: 'sqlite3.c', capture: true,
  command: [find_program('sed'), '-f', files('changes.sed'), '-f', files('stops.sed'),
            '-f', files('spellings.sed'), '@INPUT@'])
# The compiler sees no folder. So ccache compiles once for all build folders.
sqlite_object = custom_target(input: sqlite_changed, output: 'sqlite3.o',
  command: [find_program('sh'), '-c', 'cd "$0" && exec "$@"', '@OUTDIR@', cc.cmd_array(), sqlite_args,
            '-c', 'sqlite3.c', '-o', 'sqlite3.o'])

sqlite_needs = [dep_threads, dep_math, cc.find_library('dl', required: false)]
dep_sqlite = declare_dependency(include_directories: include_directories('.', is_system: true))
dep_sqlite_static = declare_dependency(dependencies: sqlite_needs,
  link_with: static_library('dbr_sqlite', sqlite_object, pic: true, link_language: 'c'))
dep_sqlite_shared = declare_dependency(dependencies: dep_sqlite,
  link_with: shared_library('dbr_sqlite_shared', sqlite_object, dependencies: sqlite_needs, link_language: 'c',
    # A sanitizer's free() has no version, and --wrap of a test would then take that call too.
    link_args: get_option('b_sanitize') == 'none' ? [] : '-fno-sanitize=all', build_by_default: false))
summary('SQLite', import('fs').read(sqlite_source / 'version').strip() + ', private', section: 'Build')
