core_sources = files(
  'cluster_link.c',
  'core.c',
  'create.c',
  'group_part.c',
  'handles.c',
  'jobs.c',
  'ns_sweep.c',
  'parts.c',
  'pump.c',
  'remote_requests.c',
  'replay.c',
  'replica_part.c',
  'request_kinds.c',
  'requests.c',
  'sql_answers.c',
)
lib_core = static_library('dbr_core', core_sources, include_directories: inc,
  dependencies: [dep_proto], pic: true)
layers += lib_core
