# The program `debros`. All but main() stands in two archives, which test/cli and test/fuzz link too.
if not with_cli
  subdir_done()
endif
dep_cli11 = dependency('CLI11', version: versions['CLI11'])
# Files in other encodings than UTF-8: in the C library, or beside it.
if os == 'darwin'
  # Each Mac has it, but a cross compiler lacks the stub of Apple's SDK.
  # Only the programs name it: zig would repeat it for each archive, which dyld can refuse.
  dep_iconv = declare_dependency(link_args: ['-L' + meson.current_source_dir() / 'macos', '-liconv'])
else
  dep_iconv = dependency('iconv')
endif
# History and Tab in the shell; without it lines are read as they come.
dep_edit = dependency('libedit', required: false)
edit_args = dep_edit.found() ? ['-DHAVE_LIBEDIT'] : []

dep_debros_headers = dep_debros_cpp.partial_dependency(includes: true, compile_args: true)
dep_yaml = dependency('yaml-0.1', version: versions['yaml-0.1'])
dep_zstd = dependency('libzstd', version: versions['libzstd'])
dep_curl = dependency('libcurl', version: '>=7.88', required: get_option('s3'))
dep_pugixml = dependency('pugixml', required: get_option('s3'))
with_s3 = dep_curl.found() and dep_pugixml.found()
s3_deps = []
s3_args = []
if with_s3 and get_option('link_curl')
  s3_deps = [dep_pugixml, dep_curl]
  s3_args = ['-DHAVE_S3', '-DLINK_CURL']
elif with_s3
  s3_deps = [dep_pugixml, dep_curl.partial_dependency(compile_args: true), dependency('dl')]
  s3_args = ['-DHAVE_S3']
endif
cli_deps = [dep_cli11, dep_jansson, dep_edit, dep_yaml, dep_zstd, s3_deps, dep_sqlite, dep_threads,
  dep_uv, dep_session, gateway_deps, declare_dependency(include_directories: gateway_inc)]

cli_groups = {
  'parser': ['command.cpp', 'command_line.cpp', 'completion.cpp', 'words.cpp'],
  'top': ['byte_text.cpp', 'converter.cpp', 'encoding.cpp', 'files.cpp', 'lines.cpp', 'log.cpp', 'params.cpp',
    'session.cpp', 'sqlite.cpp', 'stdin_lines.cpp', 'system.cpp'],
  # What runs once for a command.
  'once': ['errors.cpp', 'folder_owner.cpp', 'help.cpp', 'manual.cpp', 'member_names.cpp',
    'nearest.cpp', 'options.cpp', 'schema.cpp', 'secrets.cpp', 'target.cpp',
    'load/file_options.cpp', 'load/http_job.cpp', 'load/load_schema.cpp'],
  'bucket': ['archive/bucket.cpp', 'archive/folder_bucket.cpp', 'archive/s3_location.cpp',
    'archive/s3_signature.cpp'] + (not with_s3 ? [] :
    ['archive/curl_library.cpp', 'archive/s3_answer.cpp', 'archive/s3_bucket.cpp', 'archive/s3_connection.cpp',
     'archive/s3_listing.cpp']),
  'archive': [
    'archive/catalog.cpp', 'archive/format.cpp', 'archive/key.cpp', 'archive/names.cpp', 'archive/store.cpp',
  ],
  'archiver': [
    'archive/archiver.cpp', 'archive/client_source.cpp', 'archive/follower.cpp', 'archive/job_threads.cpp',
    'archive/retention.cpp', 'archive/set_writer.cpp', 'archive/survey.cpp', 'archive/tracker.cpp',
  ],
  'gateway': gateway_groups['admin'],
  'commands': ['commands/cmd_backup.cpp', 'commands/cmd_cluster.cpp', 'commands/cmd_completion.cpp',
    'commands/cmd_config.cpp', 'commands/cmd_dev.cpp', 'commands/cmd_dht.cpp', 'commands/cmd_health.cpp',
    'commands/cmd_doctor.cpp', 'commands/cmd_recover.cpp', 'commands/cmd_archive.cpp',
    'commands/cmd_identity.cpp', 'commands/cmd_kv.cpp', 'commands/cmd_load.cpp', 'commands/cmd_lock.cpp',
    'commands/cmd_group.cpp', 'commands/cmd_members.cpp', 'commands/cmd_metrics.cpp',
    'commands/cmd_migrate.cpp', 'commands/cmd_move.cpp', 'commands/cmd_net.cpp', 'commands/cmd_node.cpp',
    'commands/cmd_ns.cpp', 'commands/cmd_pubsub.cpp', 'commands/cmd_removal.cpp',
    'commands/cmd_roles.cpp', 'commands/cmd_schema.cpp', 'commands/cmd_stream.cpp',
    'commands/cmd_requests.cpp', 'commands/cmd_seal.cpp', 'commands/cmd_sql.cpp', 'commands/cmd_verify.cpp', 'commands/cmd_watch.cpp'],
  'restore': ['archive/extract.cpp', 'archive/fetch.cpp', 'archive/image.cpp', 'archive/moment.cpp', 'archive/replay.cpp',
    'archive/restore_all.cpp', 'archive/spans.cpp', 'archive/system_tables.cpp', 'archive/verify.cpp',
    'archive/drops.cpp', 'archive/extracted.cpp', 'archive/lives.cpp', 'archive/trace.cpp',
    'commands/cmd_archive_read.cpp'],
  'load': ['load/csv_columns.cpp', 'load/csv_dialect.cpp', 'load/csv_number.cpp', 'load/csv_reader.cpp',
    'load/digits.cpp', 'load/dump.cpp', 'load/dumped_keys.cpp', 'load/json_columns.cpp',
    'load/json_reader.cpp', 'load/kv_files.cpp', 'load/kv_lines.cpp', 'load/load.cpp', 'load/load_csv.cpp',
    'load/load_json.cpp', 'load/load_keys.cpp', 'load/load_script.cpp',
    'load/load_seals.cpp', 'load/load_source.cpp', 'load/load_streams.cpp',
    'load/plain_insert.cpp', 'load/real_literals.cpp', 'load/text_file.cpp'],
  'shell': ['shell/completer.cpp', 'shell/line_reader.cpp',
    'shell/run_sql.cpp', 'shell/shell.cpp', 'shell/sql_connection.cpp'],
  'config': ['config/config.cpp', 'config/config_args.cpp', 'config/config_keys.cpp',
    'config/config_scan.cpp', 'config/config_value.cpp'],
  'doctor': ['doctor/diagnosis.cpp', 'doctor/facts.cpp', 'doctor/outage.cpp', 'doctor/steps.cpp'],
  'migrations': ['migrations/migrate.cpp', 'migrations/migration.cpp', 'migrations/migration_folder.cpp',
    'migrations/migration_parts.cpp'],
  'output': ['output/output.cpp', 'output/output_csv.cpp', 'output/output_grid.cpp', 'output/output_json.cpp',
    'output/output_table.cpp', 'output/progress.cpp', 'output/terminal.cpp'],
  'process': ['process/descendants.cpp', 'process/dev_cluster.cpp', 'process/dev_http.cpp',
    'process/job_watch.cpp', 'process/last_ports.cpp', 'process/node_http.cpp',
    'process/process.cpp', 'process/signals.cpp', 'process/supervisor.cpp',
    'process/work_folder.cpp'] +
    (os == 'darwin' ? [] : ['process/process_table_linux.cpp']),
  'sqltext': ['sqltext/rebuilds.cpp', 'sqltext/script_file.cpp', 'sqltext/script_keeper.cpp',
    'sqltext/splitter.cpp', 'sqltext/sqlite3_script.cpp',
    'sqltext/table_rebuild.cpp', 'sqltext/table_step.cpp'],
}
# Each of these units is compiled as one file: scripts/join-sources says why.
cli_units = {}
foreach unit, groups : {
  'top': ['top', 'output'],
  'load': ['load'],
  'archive': ['bucket', 'archive'],
  'sqltext': ['sqltext'],
  'parser': ['parser'],
  'restore': ['restore', 'archiver'],
  'commands': ['commands', 'doctor'],
  'control': ['shell', 'config', 'migrations', 'process', 'once', 'gateway'],
}
  sources = []
  foreach group : groups
    sources += cli_groups[group]
  endforeach
  cli_units += {unit: not join_cpp ? sources : custom_target(input: sources, output: unit + '_joined.cpp',
    command: [join_sources, '@OUTPUT@', '@INPUT@'])}
endforeach
if os == 'darwin' # It is not joined: Apple's `struct session` has the name of our namespace.
  cli_units += {'control': [cli_units['control'], 'process/process_table_macos.cpp']}
endif
cli_how = {'include_directories': inc, 'dependencies': [dep_debros_headers, cli_deps]}
# What works on each byte, row or HTTP request. A program links it whole, and so first: the linker
# keeps the first copy of a template.
cli_hot = static_library('dbr_cli', cli_units['top'], cli_units['load'], cli_units['sqltext'], cli_units['archive'],
  gateway_sources, cpp_args: edit_args + s3_args, kwargs: cli_how)
# The rest mostly waits for a node. With -Og, the compiler needs half of the time.
# The build ends with these units, so the shortest is the last.
cold_args = get_option('optimization') == '2' ? cxx.get_supported_arguments('-Og', '-Wno-maybe-uninitialized') : []
cli_cold = static_library('dbr_cli_cold', cli_units['commands'], cli_units['control'], cli_units['restore'], cli_units['parser'],
  cpp_args: edit_args + cold_args, kwargs: cli_how)
cli_parts = [cli_hot, cli_cold]
# With the SQL functions of a node, for the files that users bring, and the key of an HTTP token.
dep_cli = declare_dependency(link_with: [cli_parts, lib_db, lib_pages, lib_vfs, lib_files, lib_os, lib_command, lib_access, lib_multi, lib_crypto, lib_base],
  dependencies: [dep_debros_cpp, cli_deps, dep_iconv, dep_sqlite_static, dep_proto],
  include_directories: '.')
# The library is found from where the program is installed, wherever that is.
to_top = []
foreach part : get_option('bindir').split('/')
  to_top += '..'
endforeach
own_folder = os == 'darwin' ? '@loader_path' : '$ORIGIN'
debros = executable('debros', 'main.cpp', link_whole: cli_hot, dependencies: dep_cli,
  install: true, install_rpath: get_option('default_library') == 'static' ? '' : own_folder / '/'.join(to_top) / get_option('libdir'))

# The same in one file, with the library and libraft, which Debian 12 has in its backports alone:
# the program of the Debian package and of scripts/release.
debros_whole = executable('debros-whole', objects: debros.extract_all_objects(recursive: false),
  link_whole: cli_hot, link_with: [cli_cold] + layers, build_by_default: false,
  dependencies: [dep_malloc, cli_deps, dep_iconv, dep_sqlite_static, dep_uv, dep_crypto, dep_proto, dependency('raft', static: true)])

# Tab in a shell, and the man page: the program itself knows them.
completions = []
if meson.can_run_host_binaries()
  share = get_option('datadir')
  foreach what, file : {'bash': ['debros.bash', share / 'bash-completion/completions'], 'zsh': ['_debros', share / 'zsh/site-functions'],
                        'fish': ['debros.fish', share / 'fish/vendor_completions.d'], 'man': ['debros.1', get_option('mandir') / 'man1']}
    completions += custom_target('completion_' + what, output: file[0], command: [debros, 'completion', what],
      capture: true, install: true, install_dir: file[1])
  endforeach
endif
