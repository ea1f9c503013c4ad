frame_sources = files(
  'audit.c',
  'bootstrap.c',
  'calls.c',
  'contacts.c',
  'effects.c',
  'groups.c',
  'operations.c',
  'replica_job.c',
  'replicas.c',
  'services.c',
  'stats.c',
  'wake.c',
)
lib_frame = static_library('dbr_frame', frame_sources, include_directories: inc,
  dependencies: [dep_proto], pic: true)
layers += lib_frame
