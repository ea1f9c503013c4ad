lib_directory = static_library('dbr_directory', files(
  'copies.c',
  'directory_part.c',
  'forwarders.c',
  'group_health.c',
  'group_limits.c',
  'move_founder.c',
  'move_list.c',
  'move_steps.c',
  'own_disk.c',
  'own_replicas.c',
  'placer.c',
  'questions.c',
  'sync.c',
  'tables_follower.c',
  'tables_part.c',
  'tables_source.c',
), include_directories: inc, dependencies: [dep_proto], pic: true)
layers += lib_directory
