# The HTTP server of `debros node`. cli/ compiles these sources into its archive.
if not with_cli
  subdir_done()
endif
dep_https = dependency('gnutls', version: '>=3.6', required: get_option('tls'))
gateway_deps = [dependency('libmicrohttpd', version: versions['libmicrohttpd'])]
if dep_https.found()
  gateway_deps += declare_dependency(dependencies: dep_https, compile_args: '-DHAVE_TLS')
endif
gateway_inc = include_directories('..', '../libdebros/common') # for base/outcome.h

gateway_groups = {}
gateway_groups += {'http': files('gateway.cpp', 'probes.cpp', 'routes.cpp', 'http/address.cpp',
  'http/browser_rules.cpp', 'http/memory.cpp', 'http/call.cpp', 'http/caller.cpp', 'http/callers.cpp',
  'http/certificate.cpp', 'http/connection.cpp', 'http/credentials.cpp', 'http/exchange.cpp',
  'http/context.cpp', 'http/worker.cpp', 'http/handshake.cpp', 'http/poller.cpp',
  'http/forward.cpp', 'http/forward_message.cpp', 'http/forwarded.cpp', 'http/json_plain.cpp', 'http/json_repair.cpp',
  'http/json_reader.cpp', 'http/json_writer.cpp', 'http/loop.cpp', 'http/refusal.cpp', 'http/request.cpp',
  'http/request_head.cpp', 'http/router.cpp', 'http/seats.cpp', 'http/server.cpp', 'http/setting_file.cpp', 'http/target.cpp')}
gateway_groups += {'sql': files('sql/errors.cpp', 'sql/foreign_keys.cpp', 'sql/session.cpp',
  'sql/snapshot_read.cpp', 'sql/statement.cpp', 'sql/text.cpp')}
gateway_groups += {'hrana': files('hrana/answers.cpp', 'hrana/batch_run.cpp', 'hrana/baton.cpp',
  'hrana/condition.cpp', 'hrana/cursor.cpp', 'hrana/fields.cpp', 'hrana/pipeline.cpp',
  'hrana/plan.cpp', 'hrana/queue.cpp', 'hrana/routes.cpp', 'hrana/stored_sql.cpp', 'hrana/streams.cpp')}
gateway_groups += {'rest': files('http/parameters.cpp',
  'rest/condition.cpp', 'rest/event_stream.cpp', 'rest/event_writer.cpp', 'rest/keys.cpp', 'rest/query.cpp',
  'rest/routes.cpp', 'rest/streams.cpp', 'rest/topics.cpp', 'rest/version.cpp', 'rest/watch.cpp')}
gateway_groups += {'rqlite': files('rqlite/dates.cpp', 'rqlite/groups.cpp', 'rqlite/options.cpp', 'rqlite/report.cpp',
  'rqlite/request.cpp', 'rqlite/results.cpp', 'rqlite/routes.cpp', 'rqlite/statements.cpp')}
# The routes of operators. cli/ compiles them with its own rare work.
gateway_groups += {'admin': files('admin/answers.cpp', 'admin/bodies.cpp', 'admin/lists.cpp', 'admin/routes.cpp',
  'rqlite/backup.cpp', 'rqlite/cluster.cpp', 'rqlite/job_process.cpp', 'rqlite/load.cpp', 'rqlite/transfers.cpp',
  'rqlite/work_folder.cpp')}

# Each of these units is compiled as one file: scripts/join-sources says why.
gateway_sources = []
foreach unit, sources : {
  'http': gateway_groups['http'] + gateway_groups['rest'],
  'sql': gateway_groups['sql'] + gateway_groups['hrana'] + gateway_groups['rqlite'],
}
  gateway_sources += not join_cpp ? sources : custom_target(input: sources, output: unit + '_joined.cpp',
    command: [join_sources, '@OUTPUT@', '@INPUT@'])
endforeach
gateway_sources += configure_file(input: 'openapi.cpp.in', output: 'openapi.cpp',
  configuration: {'OPENAPI': import('fs').read('openapi.json')})
install_data('openapi.json', '../conf/alerts.yaml', '../conf/grafana.json',
  install_dir: get_option('datadir') / 'debros')

gateway_sources += [files('console/routes.cpp'), custom_target(output: 'console_files.cpp', depfile: 'console_files.d',
  command: [find_program('console/embed.py'), '@OUTPUT@', '@DEPFILE@', meson.current_source_dir() / 'console/web',
    get_option('console_libraries')])]
