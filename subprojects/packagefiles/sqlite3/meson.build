# SQLite, with the SQL of Debian's build: members of one cluster must accept the same statements.
project('sqlite3', 'c', version: '3.53.4', license: 'blessing',
  default_options: ['warning_level=0', 'werror=false'])

add_languages('c', native: true)
amalgamation = custom_target('amalgamation', output: ['sqlite3.c', 'sqlite3.h'],
  command: [find_program('amalgamate'), '@OUTDIR@', find_program('make'),
            meson.get_compiler('c', native: true).cmd_array()])

args = ['-DHAVE_FDATASYNC', '-DHAVE_GMTIME_R', '-DHAVE_ISNAN', '-DHAVE_LOCALTIME_R', '-DHAVE_STDINT_H',
        '-DHAVE_USLEEP']
foreach name : ['ENABLE_COLUMN_METADATA', 'ENABLE_DBSTAT_VTAB', 'ENABLE_FTS3_PARENTHESIS', 'ENABLE_FTS4',
                'ENABLE_FTS5', 'ENABLE_MATH_FUNCTIONS', 'ENABLE_RTREE', 'ENABLE_STMTVTAB',
                'ENABLE_UPDATE_DELETE_LIMIT', 'LIKE_DOESNT_MATCH_BLOBS', 'MAX_VARIABLE_NUMBER=250000',
                'SECURE_DELETE', 'SOUNDEX', 'THREADSAFE=1', 'USE_URI']
  args += '-DSQLITE_' + name
endforeach
if get_option('b_sanitize') == 'thread'
  # Readers compare the header of the WAL index without a lock, on purpose (wal.c).
  # With -O2 they call no memcmp(), which the sanitizer would still see.
  args += ['-fno-sanitize=thread', '-O2']
endif
lib = static_library('sqlite3', amalgamation, c_args: args,
  dependencies: [dependency('threads'), dependency('dl'), meson.get_compiler('c').find_library('m')],
  pic: true, gnu_symbol_visibility: 'hidden', override_options: 'c_std=gnu11')
dep_sqlite = declare_dependency(link_with: lib, sources: amalgamation[1], include_directories: '.')
