recovery_sources = files(
  'recovery_part.c',
  'recovery_requests.c',
)
lib_recovery = static_library('dbr_recovery', recovery_sources, include_directories: inc,
  dependencies: [dep_proto], c_args: control_plane_args, pic: true)
layers += lib_recovery
