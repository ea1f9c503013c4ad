lib_group = static_library('dbr_group', files(
  'applied.c',
  'applier.c',
  'disk.c',
  'feature_level.c',
  'group.c',
  'news.c',
  'quorum.c',
  'raft_link.c',
  'raft_part.c',
  'resync.c',
  'snapshots.c',
  'sql_part.c',
  'sqlite_builds.c',
  'staging_part.c',
  'status.c',
  'voters.c',
), include_directories: inc, dependencies: [dep_proto], pic: true)
layers += lib_group
