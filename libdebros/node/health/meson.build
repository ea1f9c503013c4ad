health_sources = files(
  'archive_health.c',
  'checks.c',
  'clock_health.c',
  'health.c',
  'host_health.c',
  'peer_health.c',
  'pool_health.c',
  'relay_health.c',
  'replica_health.c',
  'zone_health.c',
)
lib_health = static_library('dbr_health', health_sources, include_directories: inc,
  dependencies: [dep_proto], c_args: control_plane_args, pic: true)
layers += lib_health
