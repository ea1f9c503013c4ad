lib_vfs = static_library('dbr_vfs', files(
  'meter.c',
  'page.c',
  'scratch.c',
  'spill.c',
  'vfs.c',
  'vfs_file.c',
  'vfs_io.c',
  'vfs_lock.c',
  'vfs_page.c',
  'vfs_waiting.c',
  'vfs_wal.c',
  'waiting.c',
  'wal_append.c',
  'wal_move.c',
  'wal_waiting.c',
), include_directories: inc,
  dependencies: [dep_sqlite, dep_threads, cc.find_library('dl', required: false)], pic: true)
layers += lib_vfs
