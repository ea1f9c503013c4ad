lib_snapshot = static_library('dbr_snapshot', files(
  'take.c',
  'export.c',
  'install.c',
  'snapshot_file.c',
  'snapshot_store.c',
  'install_note.c',
  'receive.c',
  'receive_pages.c',
  'selection.c',
  'send_pages.c',
  'whole_file.c',
), include_directories: inc, dependencies: [dep_sqlite, dep_proto, dep_threads], pic: true)
layers += lib_snapshot
